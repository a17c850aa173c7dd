"""`image pin`: replace a movable tag with the digest that runs."""

from typing import Annotated

from bot.core.args import AppArgs, ChangeArgs, Label, Opt
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.plan import Plan, Risk
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.container_change import plan_container_change, resolve_container
from bot.core.rollouts.running_image import read_running_image


class ImagePinArgs(ChangeArgs, AppArgs):
    """Pin the image of an app to the digest that runs now."""

    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None


@action(
    "image pin",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("image pin myapp", "image pin myapp to prod"),
    group="Release",
    keywords=(Keywords("{app}", ("pin", ("pin", "image digest")), rank=90),),
)
async def image_pin(ctx: Context, args: ImagePinArgs) -> Plan:
    """Keep the tag for people to read, and add the digest that counts."""

    def build_line(label: str, name: str) -> str:
        return f"image pin {label}{f' --container {name}' if name else ''} {ctx.at()}"

    target = resolve_container(ctx, args.container or "", build_line)
    container = target.container
    if "@" in container.image:
        return Plan(f"{args.app} is pinned already: {container.image}", (), Risk.CHANGE)
    pinned = await read_running_image(ctx.reader, target.workload, container)
    return plan_container_change(
        ctx, target, {"image": str(pinned)}, f"Pin {args.app} to {pinned}", f"{args.app} is pinned to {pinned}"
    )
