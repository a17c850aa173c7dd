"""What an action stores so that it can be undone."""

from dataclasses import replace

from rigs.bots.approval_rig import ApprovalRig, ChangeObjectArgs, FakeObject, make_approval_policy, make_change_action
from rigs.fakes.clock import SimulatedClock

from bot.core.command import Action, Context
from bot.core.plan import FieldChange, ObjectChange, ObjectRef, Plan
from bot.core.reply import Reply

TARGET = ObjectRef("prod", "v1", "ConfigMap", "configmaps", "shop", "myapp")
EXEMPT = replace(make_approval_policy(), gates=())


async def test_secret_like_value_is_not_stored_for_undo_and_the_reply_says_so() -> None:
    thing = FakeObject()
    plain, secret = (
        ObjectChange(TARGET, (FieldChange(path, "hunter2hunter2", "other"),)) for path in ("data.MODE", "data.PASSWORD")
    )

    approval_rig, left_out = [
        ApprovalRig(thing, EXEMPT, clock=SimulatedClock(), action=make_action_writing(thing, object_change))
        for object_change in (plain, secret)
    ]
    answer, secret_answer = await approval_rig.says("change myapp"), await left_out.says("change myapp v3")

    assert (await approval_rig.ledger.get_action("a1")).previous_values == (plain,)
    assert (await left_out.ledger.get_action("a1")).previous_values == ()
    assert "undo myapp --change a1" in approval_rig.button("Undo").line
    assert "There will be no undo" not in answer.all_text
    assert "There will be no undo: what is replaced looks like a secret and is not stored." in secret_answer.all_text
    assert "Undo" not in [button.label for button in secret_answer.reply.buttons()]


def make_action_writing(thing: FakeObject, object_change: ObjectChange) -> Action:
    """A change that writes this field besides."""
    usual = make_change_action(thing)

    async def plan(ctx: Context, args: ChangeObjectArgs) -> Plan | Reply:
        planned = await usual.plan(ctx, args)
        assert isinstance(planned, Plan)
        return replace(planned, previous_values=(object_change,))

    return replace(usual, plan=plan)
