"""The command lines that set up and end a route."""

from bot.core.alerts.settings import AlertRoute
from bot.core.lock_messages import format_lock_place


def build_route_line(route: AlertRoute) -> str:
    """Return the line that sets a route up again."""
    options = f"{route.selection.options}{f' --mention {route.mention}' if route.mention else ''}"
    return f"alerts here {route.min_severity.name.lower()}{options}{format_lock_place(route.place)}"


def build_off_line(route: AlertRoute) -> str:
    """Return the line that ends this route and no other."""
    return f"alerts off --id {route.id}{format_lock_place(route.place)}"
