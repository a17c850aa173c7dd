"""Certificates that expire soon or are not issued."""

from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex
from bot.core.health.snapshots.objects import find_condition
from bot.core.text.durations import format_rounded_duration

_NOTICE: Final = ((timedelta(days=3), Severity.CRITICAL), (timedelta(days=14), Severity.WARNING))
_FIRST_NOTICE: Final = timedelta(days=30)
_RENEWAL_GRACE: Final = timedelta(hours=1)  # a renewal takes a few minutes, and is tried again
_PENDING_FOR: Final = timedelta(hours=1)


def find_expiring_certificates(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the certificates that run out within a month and should have been renewed: some last for days only."""
    for certificate in index.certificates:
        if certificate.expires is None:
            continue
        remaining = certificate.expires - index.now
        expired = remaining <= timedelta()
        may_be_renewed = certificate.renews is not None and index.now < certificate.renews + _RENEWAL_GRACE
        if remaining >= _FIRST_NOTICE or (may_be_renewed and not expired):
            continue
        hosts = ", ".join(certificate.hosts) or certificate.name
        yield Problem(
            rule=Rule.CERTIFICATE_EXPIRES,
            severity=next((severity for notice, severity in _NOTICE if remaining < notice), Severity.INFO),
            subject=index.get_subject(certificate),
            title="certificate has expired"
            if expired
            else f"certificate expires in {format_rounded_duration(remaining)}",
            sentence=f"The certificate for {hosts} "
            f"{'has expired' if expired else f'expires in {format_rounded_duration(remaining)}'}.",
            command=f"show certificate/{certificate.name}",
            since=certificate.expires if expired else certificate.renews,
            values=(("expires", f"{certificate.expires:%Y-%m-%d %H:%M} UTC"),),
        )


def find_unissued_certificates(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the certificates that their issuer does not issue or renew."""
    for certificate in index.certificates:
        ready = find_condition(certificate.conditions, "Ready", "False")
        if ready is None:
            continue
        yield Problem(
            rule=Rule.CERTIFICATE_NOT_ISSUED,
            severity=Severity.WARNING,
            subject=index.get_subject(certificate),
            title="certificate is not issued",
            sentence=f"Certificate {certificate.name} is not ready: {ready.message.rstrip('.') or ready.reason}.",
            command=f"show certificate/{certificate.name}",
            since=ready.since,
            pending_for=_PENDING_FOR,
            values=(("reason", ready.reason),),
        )
