"""The stores and other services that commands get, as one value."""

from dataclasses import dataclass

from bot.core.alerts.store import AlertsReader, AlertStore
from bot.core.ledger import Ledger, LedgerReader
from bot.core.locks import LockReader, LockStore
from bot.core.samples import NO_SAMPLES, SamplesReader
from bot.core.schedules.subscriptions import Subscriptions, SubscriptionsReader


@dataclass(frozen=True, slots=True)
class Services:
    """What a command may read besides the clusters. A new field reaches every command through `ctx.services`.

    If its data belongs to a place, filter it by the caller's grants in `restrict_records`.
    """

    ledger: LedgerReader
    locks: LockReader
    subscriptions: SubscriptionsReader
    alerts: AlertsReader
    samples: SamplesReader = NO_SAMPLES


@dataclass(frozen=True, slots=True)
class WritableServices(Services):
    """The same services as the pipeline has them: it also writes to these."""

    ledger: Ledger
    locks: LockStore
    subscriptions: Subscriptions
    alerts: AlertStore
