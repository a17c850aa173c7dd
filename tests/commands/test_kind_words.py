"""A command that takes one kind of object reads `kind/name` and `kind name`, as kubectl does."""

import pytest


@pytest.mark.parametrize("between", ["/", " "])
@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("expand pvc{}myapp-data 30Gi", "myapp-data has 30Gi"),
        ("expand PersistentVolumeClaim{}myapp-data 10Gi in shop", "myapp-data already asks for 10Gi"),
        ("cordon node{}dev-worker-1", "dev-worker-1 takes no new pods"),
        ("uncordon no{}dev-worker-1 on dev", "dev-worker-1 takes new pods already"),
        ("drain nodes{}dev-worker-1", "Drain dev-worker-1"),
        ("job run cronjob{}tidy", "There is no cronjob `tidy`"),
        ("job suspend cj{}tidy", "There is no cronjob `tidy`"),
        ("job resume cronjob.batch{}tidy", "There is no cronjob `tidy`"),
        ("config get configmap{}myapp-config", "ConfigMap `myapp-config`"),
        ("logs job{}tidy", "tidy"),
    ],
)
async def test_a_kind_before_the_name_is_understood(bot, line, says, between):
    assert says in (await bot.says(line.format(between))).text


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("expand svc/myapp-data 30Gi", "must be a volume claim"),
        ("drain pod/dev-worker-1", "must be a node"),
        ("job run job/tidy", "must be a CronJob"),
        ("cordon node/", "is not valid"),
        ("expand pvc 30Gi", "There is no persistentvolumeclaim `pvc`"),
    ],
)
async def test_another_kind_is_refused_and_a_kind_alone_is_a_name(bot, line, says):
    assert says in (await bot.says(line)).text
