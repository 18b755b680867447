"""
Refuses a write to Airflow's database that no task would see, because Vault has another value for that ID.

Invariant: if Vault cannot say what it has, the write is refused too.
"""

from __future__ import annotations

import json
import sys
from contextlib import suppress
from shlex import quote
from typing import Any, Mapping, NoReturn

from .advice import with_environment
from .callers import caller, is_answering_task
from .client import Denied
from .config import plugin_settings
from .guard import VaultLookupError, refusal
from .retry import Unavailable
from .spellings import other_spelling
from .writer.decide import Refusal
from .writer.fields import FIELDS, data_of, is_equal
from .writer.request import current_request

COMMANDS = ("airflow.cli.commands.connection_command.", "airflow.cli.commands.variable_command.")
# Stands for an entry that this process may not read.
OF_A_TEAM = object()


def check_row(kind: str, name: str, row: Mapping[str, Any]) -> None:
    # The writer saves such a connection to Vault.
    if kind == "connection" and current_request.get() and "writer" in plugin_settings():
        return
    found = _in_vault(kind, name, row.get("team_name"), "Not saved")
    if found is not None and (found is OF_A_TEAM or not _is_same(kind, found, row)):
        _refuse("Not saved", _hidden(kind, name))


def check_deletion(key: str) -> None:
    """For a variable without a row."""
    if _in_vault("variable", key, None, "Not deleted") is not None:
        entry = quote(f"variable:{other_spelling('variable', key) or key}")
        reason = f"The variable {key} has no row, and tasks get it from Vault. To delete it there, run `plenum remove {entry}`."
        _refuse("Not deleted", Refusal(reason))


def note_deletion(kind: str, name: str) -> None:
    """Deleting a row always succeeds, so Airflow's command can only say that tasks still get the entry."""
    with suppress(VaultLookupError, Denied, Unavailable):
        if caller(*COMMANDS) and _look_up(kind, name, None) is not None:
            entry = quote(f"{kind}:{other_spelling(kind, name) or name}")
            text = f"This deletes only a row. Tasks get the {kind} {name} from Vault. To delete it there, run `plenum remove {entry}`."
            sys.stderr.write(f"plenum: {with_environment(text)}\n")


def check_task_write(key: str, found: str) -> None:
    """
    Called for each variable that the backend finds, because Airflow 3's `Variable.set` looks it up first. The API server
    would refuse the write too, but a task only logs that before 3.3.
    """
    call = caller("airflow.sdk.execution_time.context._set_variable")
    if call is not None:
        value = call.f_locals["value"]
        if not _is_same_text(found, json.dumps(value, indent=2) if call.f_locals["serialize_json"] else str(value)):
            raise refusal(f"Not saved. {with_environment(str(_hidden('variable', key)))}")


def _in_vault(kind: str, name: str, team: str | None, outcome: str) -> Any:
    try:
        return _look_up(kind, name, team)
    except (VaultLookupError, Denied, Unavailable) as error:
        _refuse(outcome, Refusal(f"Plenum cannot tell whether tasks would see this: {error}.", 503))


def _look_up(kind: str, name: str, team: str | None) -> Any:
    from airflow.configuration import ensure_secrets_loaded

    from .backend import VaultBackend
    from .viewer import has_team_entry

    backend = ensure_secrets_loaded()[0]
    if not isinstance(backend, VaultBackend):
        return None
    found = getattr(backend, f"get_{kind}")(name, **({"team_name": team} if team else {}))
    return OF_A_TEAM if found is None and has_team_entry(kind, name) else found


def _is_same(kind: str, found: Any, row: Mapping[str, Any]) -> bool:
    if kind == "variable":
        return _is_same_text(found, row["val"])
    # Airflow's CLI passes the port as a string.
    ours, theirs = ({name: getattr(found, name) for name in FIELDS}, row)
    return is_equal(*(data_of({**one, "description": None, "port": str(one["port"] or "")}) for one in (ours, theirs)))


def _is_same_text(found: Any, text: str | None) -> bool:
    return str(found) == (text or "")


def _hidden(kind: str, name: str) -> Refusal:
    entry = quote(f"{kind}:{other_spelling(kind, name) or name}")
    advice = (
        f"`plenum edit {entry}`"
        if kind == "connection"
        else f"`plenum set {entry}`. To let Airflow write it instead, run `plenum remove {entry} --to-database`"
    )
    return Refusal(f"Tasks get the {kind} {name} from Vault, so they would never see this. To change it, run {advice}.")


def _refuse(outcome: str, reason: Refusal) -> NoReturn:
    text = f"{outcome}. {with_environment(str(reason))}"
    if is_answering_task():
        from fastapi import HTTPException

        # A task would repeat a request that gets a 5xx.
        raise HTTPException(409, text) from None
    if request := current_request.get():
        raise request.refuse(text, reason.status) from None
    # `airflow variables import` catches any other error, and exits with status 0.
    raise (SystemExit(f"plenum: {text}") if caller(*COMMANDS) else refusal(text)) from None
