"""Repeats a read while Vault is unavailable."""

from __future__ import annotations

import math
import os
import time
from typing import Any, Callable, TypeVar

from .alerts import is_handling_failure
from .callers import is_answering_task
from .config import setting

T = TypeVar("T")

# Long enough for a cluster to elect a leader, and shorter than the 30 seconds in which a DAG must parse.
DEFAULT_SECONDS = 15
# Airflow 3 kills a task's process 20 seconds after the task has ended, and all of its alerts must be out by then.
HANDLER_SECONDS, OVERTIME_SECONDS = 5, 20
# Seconds to connect and to read. hvac's 30 would use up the time that Airflow allows for parsing a DAG.
TIMEOUT = (5, 15)

# The first and the latest failure of the current outage, and its cause. A process waits once, not for each lookup, so
# that a scheduler or a triggerer keeps its heartbeat.
_outage: dict[str, Any] = {}
os.register_at_fork(after_in_child=_outage.clear)


class Unavailable(Exception):
    """Vault is down or sealed, or rejects the login."""


class PasswordRejected(Unavailable):
    """Not retried, because a few more attempts would make Vault lock the user out."""


def has_just_failed() -> bool:
    return bool(time.monotonic() - _outage.get("latest", -math.inf) < OVERTIME_SECONDS)


def with_retries(read: Callable[[], T], once: bool = False) -> T:
    if has_just_failed() and is_handling_failure():
        raise Unavailable(_outage["cause"])
    pause = 0.1
    while True:
        start = time.monotonic()
        try:
            found = read()
        except PasswordRejected:
            raise
        except Unavailable as error:
            now, limit = time.monotonic(), _limit(error)
            since = _outage.get("first", start) if start - _outage.get("latest", -math.inf) < limit + 1 else start
            _outage.update(first=since, latest=now, cause=str(error))
            if once or now - since >= limit:
                raise Unavailable(f"{error} (tried for {now - since:.0f} s)") from None
        else:
            _outage.clear()
            return found
        time.sleep(min(pause, since + limit - now))
        pause = min(2 * pause, 2)


def timeout() -> tuple[float, float]:
    """The limits of one request."""
    limit = 0.6 * _patience()
    return min(TIMEOUT[0], limit), min(TIMEOUT[1], limit)


def _patience() -> float:
    """How long the caller waits. A worker that gets no response from the API server takes that for "not found"."""
    return float(setting("workers", "execution_api_timeout") or 5) if is_answering_task() else math.inf


def _limit(error: Unavailable) -> float:
    text = "0" if os.environ.get("PLENUM_NO_WAIT") == "1" else setting("plenum", "retry_seconds").strip()
    if text and not text.isdecimal():
        raise Unavailable(f"{error} (not retried: [plenum] retry_seconds must be a whole number)") from None
    seconds = min(int(text or DEFAULT_SECONDS), 0.2 * _patience())
    return min(seconds, HANDLER_SECONDS) if is_handling_failure() else seconds
