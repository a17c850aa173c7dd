"""Pod templates: the containers that a workload or one of its revisions asks for."""

import msgspec

from bot.core.workload import Container
from bot.kube.meta import DEFAULT_CONTAINER


class _Container(msgspec.Struct, rename="camel", gc=False):
    name: str = ""
    image: str = ""

    def to_container(self, *, init: bool) -> Container:
        return Container(self.name, self.image, init)


class _PodSpec(msgspec.Struct, rename="camel", gc=False):
    containers: list[_Container] | None = None
    init_containers: list[_Container] | None = None


class _Meta(msgspec.Struct, gc=False):
    annotations: dict[str, str] | None = None


class Template(msgspec.Struct, gc=False):
    """A pod template, as far as it is shown and matched."""

    metadata: _Meta | None = None
    spec: _PodSpec = msgspec.field(default_factory=_PodSpec)

    @property
    def default_container(self) -> str:
        return (self.metadata.annotations or {}).get(DEFAULT_CONTAINER, "") if self.metadata else ""

    @property
    def containers(self) -> tuple[Container, ...]:
        """The containers, then the init containers."""
        return (
            *(container.to_container(init=False) for container in self.spec.containers or []),
            *(container.to_container(init=True) for container in self.spec.init_containers or []),
        )
