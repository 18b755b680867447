"""Observes the workload's copy of Plenum's secrets backend, which may be from another release than the probe."""

from __future__ import annotations

import sys
from contextlib import ExitStack, suppress
from importlib import import_module
from typing import Any, Callable
from unittest.mock import patch

from .env_vars import read_stamps

BACKEND, GUARD = "plenum_airflow.backend", "plenum_airflow.guard"


class WentOn(BaseException):
    """Ends a test lookup before it reaches Airflow's database."""


def retry_rejected_login() -> None:
    """Vault may accept the secret ID again, as after a restore. The probe's login then ends the tasks' pause too."""
    with suppress(ImportError):
        vars(import_module("plenum_airflow.lockout"))["PAUSE_SECONDS"] = 0


def forget_options() -> None:
    getattr(sys.modules.get(BACKEND), "_options", {}).clear()


def stamps_options() -> bool:
    """Whether the backend stamped the options that this process read. It cannot on a system without memory files."""
    return bool(read_stamps("plenum_options", ["/proc/self/"]))


def has_old_option() -> bool:
    """Whether a running component has another value for what was read since `forget_options`."""
    return any(
        stamp["digests"][place] != sys.modules["plenum_airflow.stamp"].digest(stamp["salt"], str(value))
        for place, value in getattr(sys.modules.get(BACKEND), "_options", {}).items()
        for stamp in read_stamps("plenum_options")
        if place in stamp["digests"]
    )


def old_alert_copies() -> list[str]:
    """The IDs for which a running component keeps another copy than this process has just read."""
    copies = getattr(sys.modules.get("plenum_airflow.alert_copies"), "copies", {})
    kept = [(copies.get(place, {}), own) for stamp in read_stamps("plenum_alerts") for place, own in stamp.items()]
    return sorted({name for now, own in kept for name in now if own.get(name, now[name]) != now[name]})


def reloaded_file(backend: Any) -> str | None:
    return getattr(getattr(backend, "kwargs_file", None), "path", None)


def is_guard_error(error: Exception | None) -> bool:
    return isinstance(error, getattr(sys.modules.get(GUARD), "VaultLookupError", ()))


def is_guarded(backend: Any, for_task: bool) -> bool | None:
    """Tests whether a failure gets through Airflow's own lookups. Returns None for another backend than Plenum's."""
    if not isinstance(backend, getattr(sys.modules.get(BACKEND), "VaultBackend", ())):
        return None
    from airflow.secrets.environment_variables import EnvironmentVariablesBackend

    def fail(*_: Any, **__: Any) -> None:
        raise sys.modules[GUARD].failure("test")

    with ExitStack() as stack:
        for name in ("get_connection", "get_variable"):
            stack.enter_context(patch.object(type(backend), name, fail))
            stack.enter_context(patch.object(EnvironmentVariablesBackend, name, side_effect=WentOn))
        if for_task:
            # Without this, the task SDK would take the probe for a server, and ignore the backend in [workers].
            stack.enter_context(patch.dict("os.environ", _AIRFLOW_PROCESS_CONTEXT="client"))
        api = import_module("airflow.sdk" if for_task else "airflow.models")
        get_connection = api.Connection.get if for_task else api.Connection.get_connection_from_secrets
        return fails(get_connection) and fails(api.Variable.get)


def fails(look_up: Callable[[str], Any]) -> bool:
    try:
        look_up("plenum-guard-test")
    except WentOn:
        return False
    except Exception as error:
        return is_guard_error(error)
    return False
