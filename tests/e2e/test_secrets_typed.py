"""A typed line with a secret is refused and its secret is stored nowhere; a setting that is none is taken."""

import pytest

PASSWORD = "Xk29fjq0Zr7w"  # pragma: allowlist secret

LINES = (
    "env set myapp DB_PASSWORD=§",
    "env set myapp LOG_LEVEL=debug PGPASSWORD=§ in dev",
    "env set myapp DB_PASSWORD=“two §”",
    "env set myapp DB_PASSWORD=two §",
    "env set myapp 'DB_PASSWORD=§'",
    'env set myapp DB_PASSWORD="§',
    "env set myapp DB_PASSWORD §",
    "env set myapp DB_PASSWORD = §",
    "env set myapp DB_PASSWORD: §",
    "`env set myapp API_KEY=§`",
    "env set myap DSN=app:§@tcp(db:3306)/shop",
    "env set myapp URL=<https://db.example.com/?user=a&amp;password=§>",
    "evn set myapp DB_PASSWORD=§",
    "kubectl set env deploy/myapp DB_PASSWORD=§",
    "kubectl create configmap db --from-literal=password=§",
    "config set myapp application.yaml:db.password=§",
    "scale myapp 4 --password §",
    "lock myapp --for 1h --reason 'the new login is postgres://app:§@db'",
)


@pytest.mark.parametrize("by", ["alice", "carol"])
async def test_a_line_with_a_secret_changes_nothing_and_is_not_repeated(bot, world, by):
    before = world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"]

    for line in LINES:
        answer = await bot.says(line.replace("§", PASSWORD), by=by)

        assert "rotate it" in answer.text, line
        assert PASSWORD not in repr(answer.reply), line
        assert not answer.reply.buttons(), line
    assert PASSWORD not in repr((await bot.says("audit --csv", by=by)).reply)
    assert world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"] == before


@pytest.mark.parametrize(
    "setting",
    [
        "JWT_ISSUER=https://auth.example.com",
        "TOKEN_EXPIRY=3600",
        "PASSWORD_MIN_LENGTH=12",
        "AWS_SECRET_ID=prod/shop/db",
        "DB_URL=postgres://app:$(DB_PASSWORD)@db/app",
        "GOOGLE_APPLICATION_CREDENTIALS=/var/secrets/key.json",
    ],
)
async def test_a_setting_that_is_no_secret_is_set_and_shown(bot, world, setting):
    name, _, value = setting.partition("=")

    await bot.says(f"env set myapp {setting}")

    pod = world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"]["template"]["spec"]
    assert {"name": name, "value": value} in pod["containers"][0]["env"]
    assert value in (await bot.says("env myapp")).text


async def test_a_line_that_the_policy_refuses_is_audited_without_its_secret(bot):
    await bot.says(f"env set myapp DB_PASSWORD={PASSWORD} in prod", by="carol")

    audit = await bot.says("audit", by="bob")

    assert "env set myapp DB_PASSWORD=*** in prod" in audit.text
    assert "refused: You may not `env set` in prod/shop." in audit.text
