"""
Keeps a copy of each connection and variable that an alert or a DAG bundle needs during an outage.

Invariants: the copies are in memory, and not in `AIRFLOW_CONN_*`, where Airflow would find one after its entry has been
removed. Reading them never fails a process, and holds it up for one short timeout at most.
"""

from __future__ import annotations

import json
import math
import os
import sys
import time
from contextlib import suppress
from typing import Any

from airflow.providers.hashicorp.secrets.vault import VaultBackend as ProviderBackend

from .client import Client, Denied
from .config import backend_list, is_health_check, setting
from .guard import failure
from .retry import PasswordRejected, Unavailable, has_just_failed, with_retries
from .spellings import other_spelling
from .stamp import memory_file

# A child that is not a fork, and the probe, read the copies from a memory file. The variable has its path.
MEMORY_FILE, INHERITED = "plenum_alerts", "PLENUM_ALERT_COPIES"
# A task that has no copy asks the API server for this prefix and the ID.
ASKING = "__plenum_alert__"
TIMEOUT, PAUSE_SECONDS = (2, 3), 30

# By place in Vault, and then by `ID` or `variable:ID`. A copy is empty if Vault has no such entry, and None after a denial.
copies: dict[str, dict[str, Any]] = {}
_state: dict[str, Any] = {"next": -math.inf}


def keep_copies(backend: Any) -> None:
    """Reads the copies that this process lacks. It does so again before each fork, until Vault has answered."""
    if is_health_check():
        return
    if "backend" not in _state:
        _inherit()
        os.register_at_fork(before=_fill)
    _state["backend"] = backend
    _fill()


def listed_as(kind: str, name: str) -> str:
    return name if kind == "connection" else f"{kind}:{name}"


def is_listed(kind: str, name: str) -> bool:
    """Whether `airflow.alerts` names the entry that Vault has under `name`."""
    return any(of == kind and name in names for of, names in map(_in_vault, _listed()))


def copy_of(backend: Any, kind: str, name: str) -> Any:
    return copies.get(_place(backend), {}).get(listed_as(kind, name))


def value_of(backend: Any, kind: str, name: str, data: Any) -> Any:
    if not data:
        return None
    if kind == "variable":
        return data.get("value")
    return backend.deserialize_connection(name, data.get("conn_uri") or json.dumps(data))


def from_api_server(kind: str, name: str) -> Any:
    """For Airflow 3, where a task cannot read rows, and has no copies if its worker started during the outage."""
    runner = sys.modules.get("airflow.sdk.execution_time.task_runner")
    module = sys.modules.get("airflow.sdk.execution_time.secrets.execution_api")
    if module is None or getattr(runner, "SUPERVISOR_COMMS", None) is None or listed_as(kind, name) not in _wanted():
        return None
    if kind == "variable":
        return _variable_from(runner, name)
    found = module.ExecutionAPISecretsBackend().get_connection(ASKING + name)
    if found is not None:
        found.conn_id = name
    return found


def _variable_from(runner: Any, name: str) -> Any:
    """Airflow's own client takes every error for "not found", and the caller would then use its default."""
    from airflow.sdk.exceptions import AirflowRuntimeError, ErrorType
    from airflow.sdk.execution_time.comms import ErrorResponse, GetVariable

    answer = runner.SUPERVISOR_COMMS.send(GetVariable(key=ASKING + name))
    if isinstance(answer, ErrorResponse) and answer.error != ErrorType.VARIABLE_NOT_FOUND:
        raise AirflowRuntimeError(answer)
    return getattr(answer, "value", None)


def answer_task(backend: Any, kind: str, asked: str, **rest: Any) -> Any:
    """Any task can ask, so Vault's answer comes before a copy. It may take longer than the task waits, which then asks again."""
    name = asked[len(ASKING) :]
    listed = listed_as(kind, name)
    if listed not in _wanted():
        return None
    data = copy_of(backend, kind, name)
    is_row = kind == "variable" and data == {}
    if not is_row and not has_just_failed():
        with suppress(Unavailable):
            # A name server may take 10 of the 20 seconds that Airflow leaves for all of a task's alerts.
            data = with_retries(lambda: _read(backend, [listed]), once=True)[listed]
    if kind == "variable" and data is None:
        raise failure(f"the API server has no copy of the variable {name!r}")
    if kind == "variable" and data == {}:
        from airflow.secrets.metastore import MetastoreBackend

        return MetastoreBackend().get_variable(name, **rest)
    return value_of(backend, kind, name, data)


def _listed() -> list[str]:
    return list(json.loads(backend_list("alerts") or "[]"))


def _in_vault(listed: str) -> tuple[str, list[str]]:
    """The kind of a listed entry, and the names that it may have in Vault."""
    kind, own = listed.split(":", 1) if listed.startswith("variable:") else ("connection", listed)
    return kind, list(filter(None, (own, other_spelling(kind, own))))


def _wanted() -> list[str]:
    ids = _listed()
    # Production's bundles are often in no file that adopt sees.
    for bundle in json.loads(setting("dag_processor", "dag_bundle_config_list") or "[]"):
        given = [value for key, value in bundle.get("kwargs", {}).items() if key.endswith("conn_id") and value]
        ids += given or (["git_default"] if bundle["classpath"].endswith(".GitDagBundle") else [])
    # Airflow keeps this one in memory itself. The copy lets the probe tell that it is outdated.
    return [*ids, *filter(None, [setting("logging", "remote_log_conn_id")])]


def _fill() -> None:
    if time.monotonic() < _state["next"]:
        return
    backend = _state["backend"]
    try:
        missing = [one for one in _wanted() if one not in copies.get(_place(backend), {})]
        if not missing:
            return
        found = _read(backend, missing)
    except Exception as error:  # noqa: BLE001 - Airflow must start.
        # More attempts with a wrong password would lock the user out.
        _state["next"] = math.inf if isinstance(error, PasswordRejected) else time.monotonic() + PAUSE_SECONDS
        # The text of any other error may quote a response.
        why = error if isinstance(error, Unavailable) else type(error).__name__
        if not _state.get("has_warned"):
            sys.stderr.write(f"plenum: this process has no copy of the alerts' entries yet: {why}\n")
        _state["has_warned"] = True
        return
    copies.setdefault(_place(backend), {}).update(found)
    # A sandbox may forbid memory files. A child then reads Vault itself.
    with suppress(OSError):
        descriptor = memory_file(MEMORY_FILE)
        if descriptor is not None:
            os.write(descriptor, json.dumps(copies).encode())
            os.environ[INHERITED] = f"/proc/{os.getpid()}/fd/{descriptor}"


def _inherit() -> None:
    path = os.environ.get(INHERITED, "")
    # The ancestor may have exited, or belong to another user.
    with suppress(OSError):
        if os.readlink(path).startswith("/memfd:" + MEMORY_FILE):
            with open(path, "rb") as file:
                copies.update(json.load(file))


def _place(backend: Any) -> str:
    return repr([*map(backend._kwargs.get, ("url", "namespace", "mount_point", "connections_path", "variables_path"))])


def _read(backend: Any, ids: list[str]) -> dict[str, Any]:
    """Uses none of Airflow's models, which cannot be imported while Airflow loads its configuration."""
    backend._reload()
    client = Client(ProviderBackend(**{**backend._kwargs, "timeout": TIMEOUT}).vault_client)

    def read(listed: str) -> Any:
        kind, names = _in_vault(listed)
        given = getattr(backend, kind + "s_path") or []
        folders = [given] if isinstance(given, str) else given
        with suppress(Denied):
            found = (client.get_secret(f"{folder}/{name}") for name in names for folder in folders)
            return next(filter(None, found), {})

    return {listed: read(listed) for listed in ids}
