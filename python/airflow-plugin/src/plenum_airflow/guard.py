"""
Makes a failed lookup fail its caller. Airflow logs a backend's error, and goes on to its database and the default.

Since task SDK 1.2.2, Airflow lets one class of error through. Before that, the only way out is the call that logs the
error. `plenum verify` tests whether this works with the installed Airflow.
"""

from __future__ import annotations

import sys
from typing import Any

from .callers import caller, is_answering_task

# The functions that try one backend after another.
LOOPS = {
    "airflow.models.connection": ("get_connection_from_secrets",),
    "airflow.models.variable": ("get_variable_from_secrets",),
    "airflow.sdk.execution_time.context": (
        "_get_connection",
        "_async_get_connection",
        "_get_variable",
        "_set_variable",
    ),
}


class VaultLookupError(Exception):
    def __reduce__(self) -> tuple[Any, ...]:
        # Executors pickle errors, and the subclass that `failure` makes cannot be imported.
        return VaultLookupError, self.args


class VaultWriteError(VaultLookupError):
    pass


def failure(text: str, for_alert: bool = False) -> Exception:
    """Returns the error for a backend to raise."""
    bases: tuple[type, ...] = (VaultLookupError,)
    fields: dict[str, Any] = {"__init__": Exception.__init__, "__str__": Exception.__str__}
    if for_alert:
        from airflow.exceptions import AirflowException

        # Airflow's own e-mail code catches this class, and then uses its [smtp] settings. A DAG processor
        # that cannot create a callback's bundle exits on anything but a ValueError.
        bases += (AirflowException, ValueError)
    passing = getattr(sys.modules.get("airflow.sdk.exceptions"), "AirflowSecretsBackendAccessDenied", None)
    if passing is None:
        # These versions tell a task "not found" for any error. It has asked Vault itself, so the database is next.
        if is_answering_task():
            return RuntimeError(text)
        _wrap_logs()
    else:
        bases += (passing,)
    if is_answering_task():
        from fastapi import HTTPException

        # A task takes any other status for "not found".
        bases += (HTTPException,)
        fields.update(status_code=403, detail=text, headers=None)
    error: Exception = type(VaultLookupError.__name__, bases, fields)(text)
    return error


def end_as_missing(key: str) -> None:
    """Keeps a task from asking the API server for a variable, which that would refuse during an outage."""
    errors: Any = sys.modules.get("airflow.sdk.exceptions")
    passing = getattr(errors, "AirflowSecretsBackendAccessDenied", None)
    if passing is not None and caller("airflow.sdk.execution_time.context._get_variable"):
        from airflow.sdk.execution_time.comms import ErrorResponse

        answer = ErrorResponse(error=errors.ErrorType.VARIABLE_NOT_FOUND, detail={"key": key})
        raise type(errors.AirflowRuntimeError.__name__, (errors.AirflowRuntimeError, passing), {})(answer) from None


def refusal(text: str) -> Exception:
    """Returns the error for a write. `Variable.set` lets no class of error through, in any version."""
    _wrap_logs()
    return VaultWriteError(text)


def _wrap_logs() -> None:
    for name, functions in LOOPS.items():
        module: Any = sys.modules.get(name)
        if hasattr(module, "log") and not isinstance(module.log, RaisingLog):
            module.log = RaisingLog(module.log, functions)


class RaisingLog:
    """Raises our error again when a function that has just caught it is about to log it."""

    def __init__(self, log: Any, functions: tuple[str, ...]) -> None:
        self._wrapped, self._functions = log, functions

    def __getattr__(self, name: str) -> Any:
        error, caller = sys.exc_info()[1], sys._getframe(1)
        is_caught_there = error and error.__traceback__ and error.__traceback__.tb_frame is caller
        if isinstance(error, VaultLookupError) and is_caught_there and caller.f_code.co_name in self._functions:
            raise error
        return getattr(self._wrapped, name)
