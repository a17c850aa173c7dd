"""Translate database errors into one sentence and a hint.

Everything that leaves this package passes `translate_errors`. No sentence holds an address with its password, an SQL
statement or a parameter; the error that it came from is kept as the cause.
"""

import errno
import sqlite3
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Final

from sqlalchemy import exc

from bot.core.errors import StoreUnavailable

_ADDRESS_HINT: Final = "Check STEERSMAN_DATABASE_URL."
_SPACE_HINT: Final = "Make room; nothing that was confirmed is lost, and Steersman goes on by itself."
_RIGHTS_HINT: Final = "Steersman's user needs to write to it: correct its owner and rights, or mount it writable."
_BACKUP_HINT: Final = "Stop Steersman, keep a copy of the file for study, and put a backup in its place."

# By SQLite's primary result code (https://www.sqlite.org/rescode.html).
_SQLITE: Final[Mapping[int, tuple[str, str]]] = {
    sqlite3.SQLITE_BUSY: ("is locked by another program", "Close whatever else has the file open."),
    sqlite3.SQLITE_LOCKED: ("is locked by another program", "Close whatever else has the file open."),
    sqlite3.SQLITE_READONLY: ("cannot be written: it is read-only", _RIGHTS_HINT),
    sqlite3.SQLITE_PERM: ("cannot be written: its rights forbid it", _RIGHTS_HINT),
    sqlite3.SQLITE_FULL: ("cannot be written: the disk is full", _SPACE_HINT),
    sqlite3.SQLITE_CORRUPT: ("is damaged", _BACKUP_HINT),
    sqlite3.SQLITE_NOTADB: ("is not a database, or is damaged", f"{_ADDRESS_HINT} {_BACKUP_HINT}"),
    sqlite3.SQLITE_CANTOPEN: ("cannot be opened", f"{_ADDRESS_HINT} {_RIGHTS_HINT}"),
    sqlite3.SQLITE_IOERR: ("cannot be read or written: the disk fails", "Look at the machine's disk and its log."),
}

_UTF8_HINT: Final = "Move it to one that is made with `createdb --encoding=UTF8 --template=template0`."
_MISSING: Final = ("does not exist on that server", f"Create it (createdb). {_ADDRESS_HINT}")

_TOO_LONG: Final = (
    "ended a transaction that took too long",
    "Look at the load of Steersman's own machine. Steersman goes on by itself.",
)

# By SQLSTATE, or by its class where only that counts (PostgreSQL's Appendix A).
_POSTGRES: Final[Mapping[str, tuple[str, str]]] = {
    "22P05": ("cannot keep this text: its encoding is not UTF8", _UTF8_HINT),
    "25006": (
        "cannot be written: the server is read-only",
        "Point STEERSMAN_DATABASE_URL at the primary server. If it is the primary, look at its disk and at "
        "default_transaction_read_only.",
    ),
    "25P03": _TOO_LONG,
    "25P04": _TOO_LONG,
    "28": ("refuses the login", "Check the user and the password in STEERSMAN_DATABASE_URL."),
    "3D": _MISSING,
    "3F": ("has no schema for Steersman's tables", "Set search_path for its user, or remove it from the address."),
    "40": ("got conflicting requests at the same time", "Try again."),
    "42501": ("refuses what Steersman needs to do", "Its user must own the database, or have CREATE on its schema."),
    "53100": ("cannot be written: the server's disk is full", _SPACE_HINT),
    "53300": ("has no connection left", "Raise max_connections, or put a pooler before it."),
    "53": ("is out of resources", "Look at the server's memory and limits."),
    "55P03": ("is locked by another session", "Look in pg_stat_activity for who holds the lock."),
    "57014": ("did not answer in time", "Look at the server's load, and in pg_stat_activity for who holds a lock."),
    "57P04": _MISSING,
    "57P": ("is shutting down, starting, or ended the connection", "Steersman goes on when the server is back."),
    "58": ("fails on its own disk", "Look at the server's log."),
    "XX": ("is damaged, or its server has a bug", "Look at the server's log."),
}

# A connection that was never made has no SQLSTATE (psycopg has only libpq's text), and PgBouncer has one for all that
# it says itself: 08P01. The server may speak another language: then the general sentence stands.
_CONNECTING: Final[Mapping[str, tuple[str, str]]] = {
    # These first: they may go on with `for role "…"` or `for database "…"`.
    "too many clients": _POSTGRES["53300"],
    "too many connections": _POSTGRES["53300"],
    "password authentication failed": _POSTGRES["28"],
    "no password supplied": _POSTGRES["28"],
    "SASL authentication failed": _POSTGRES["28"],
    "no pg_hba.conf entry": ("refuses connections from this machine", "Add this machine to the server's pg_hba.conf."),
    'role "': _POSTGRES["28"],
    "permission denied": _POSTGRES["42501"],
    "not currently accepting connections": _POSTGRES["57P"],
    'database "': _POSTGRES["3D"],
    "max_client_conn": ("has no connection left in its pooler", "Raise max_client_conn in PgBouncer."),
    "statement pooling mode": ("is behind a pooler without transactions", "Set pool_mode = transaction in PgBouncer."),
    "remaining connection slots": _POSTGRES["53300"],
    "the database system is": _POSTGRES["57P"],
    "certificate verify failed": ("shows a certificate that is not trusted", "Name its CA with ?sslrootcert=FILE."),
    "does not support SSL": ("does not speak TLS", "Let the server speak TLS, or correct sslmode in the address."),
    "could not translate host name": ("is on a host whose name cannot be resolved", _ADDRESS_HINT),
    "failed to resolve host": ("is on a host whose name cannot be resolved", _ADDRESS_HINT),
    "Name or service not known": ("is on a host whose name cannot be resolved", _ADDRESS_HINT),
    "Connection refused": ("has no server at that address", f"Start the server. {_ADDRESS_HINT}"),
}


@contextmanager
def translate_errors(name: str) -> Iterator[None]:
    """Turn what a database, a disk or a deadline raises into StoreUnavailable. `name` is the database for a reader.

    What can only be a bug (a constraint that is broken, a statement that is wrong) stays what it is.
    """
    try:
        yield
    except exc.DBAPIError as error:
        description = _describe_driver_error(error)
        if description is None:
            raise
        raise build_unavailable_error(name, *description) from error
    except exc.SQLAlchemyError as error:
        if not isinstance(error, exc.TimeoutError):
            raise
        raise build_unavailable_error(name, *_SLOW) from error
    except sqlite3.Error as error:
        raise build_unavailable_error(
            name, *_SQLITE.get(getattr(error, "sqlite_errorcode", 0) & 0xFF, _BROKEN)
        ) from error
    except TimeoutError as error:
        raise build_unavailable_error(name, *_SLOW) from error
    except OSError as error:
        raise build_unavailable_error(name, *_describe_disk_error(error)) from error


_BROKEN: Final = ("cannot be read or written", _BACKUP_HINT)
_SLOW: Final = ("did not answer in time", "Look at its machine's load. Steersman goes on by itself.")


def build_unavailable_error(name: str, problem: str, hint: str) -> StoreUnavailable:
    return StoreUnavailable(f"The database {name} {problem}.", hint=hint)


def _describe_driver_error(error: exc.DBAPIError) -> tuple[str, str] | None:
    origin = error.orig
    code: object = getattr(origin, "sqlite_errorcode", None)
    if isinstance(code, int):
        return _SQLITE.get(code & 0xFF)
    state = getattr(origin, "sqlstate", None)
    if isinstance(state, str) and not state.startswith("08"):
        return next((_POSTGRES[key] for key in (state, state[:3], state[:2]) if key in _POSTGRES), None)
    if isinstance(error, exc.OperationalError | exc.InterfaceError) or error.connection_invalidated:
        text = str(origin)
        general = ("cannot be reached, or disconnected", f"Steersman goes on when it is back. {_ADDRESS_HINT}")
        return next((description for fragment, description in _CONNECTING.items() if fragment in text), general)
    return None


def _describe_disk_error(error: OSError) -> tuple[str, str]:
    match error.errno:
        case errno.ENOSPC | errno.EDQUOT:
            return _SQLITE[sqlite3.SQLITE_FULL]
        case errno.EROFS:
            return _SQLITE[sqlite3.SQLITE_READONLY]
        case errno.EACCES | errno.EPERM:
            return _SQLITE[sqlite3.SQLITE_PERM]
        case errno.ENOENT | errno.ENOTDIR | errno.EISDIR | errno.EEXIST:
            return _SQLITE[sqlite3.SQLITE_CANTOPEN]
    return "cannot be reached, or disconnected", f"Steersman goes on when it is back. {_ADDRESS_HINT}"
