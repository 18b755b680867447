"""Refuses to save a variable's row that Vault would hide. A task's own `Variable.set` is left alone, or it would fail."""

from __future__ import annotations

from shlex import quote
from typing import Any

from airflow.configuration import get_custom_secret_backend
from airflow.models.variable import Variable
from sqlalchemy import event
from sqlalchemy.orm import Session, object_session

from ..client import Client, Denied
from ..config import plugin_settings
from ..spellings import other_spelling
from .decide import Refusal, is_path
from .request import current_request

# The key in a session's `info`.
KEYS = "plenum_variables"


def _note(session: Any, key: str) -> None:
    request = current_request.get()
    if request and not request.is_from_task and "writer" in plugin_settings():
        session.info.setdefault(KEYS, set()).add(key)


@event.listens_for(Variable, "before_insert")  # type: ignore[untyped-decorator]
@event.listens_for(Variable, "before_update")  # type: ignore[untyped-decorator]
def _note_row(_mapper: Any, _connection: Any, target: Any) -> None:
    _note(object_session(target), target.key)


@event.listens_for(Session, "do_orm_execute")  # type: ignore[untyped-decorator]
def _note_upsert(state: Any) -> None:
    """In newer versions, `Variable.set` sends a statement instead of an object."""
    if state.is_insert and getattr(state.statement, "table", None) == Variable.__table__:
        _note(state.session, state.statement.compile(dialect=state.session.get_bind().dialect).params["key"])


@event.listens_for(Session, "before_commit")  # type: ignore[untyped-decorator]
def _check(session: Any) -> None:
    request = current_request.get()
    if request is None or session.in_nested_transaction():
        return
    session.flush()
    if keys := session.info.pop(KEYS, None):
        with request.refusing("Not saved"):
            _require_absent(sorted(keys))


@event.listens_for(Session, "after_rollback")  # type: ignore[untyped-decorator]
def _forget(session: Any) -> None:
    session.info.pop(KEYS, None)


def _require_absent(keys: list[str]) -> None:
    """Asks with the tasks' login, because the writer's may not reach variables."""
    backend = get_custom_secret_backend()
    client, folders = backend.vault_client, backend.variables_path
    if not isinstance(client, Client):
        client = Client(client)
    for key in keys:
        for name in filter(None, (key, other_spelling("variable", key))):
            for folder in [folders] if isinstance(folders, str) else folders:
                try:
                    found = is_path(name) and client.get_secret(f"{folder}/{name}")
                except Denied:
                    raise Refusal(f"{name} is revoked. Run `plenum revoke` to see what is left to do.") from None
                if found:
                    raise Refusal(f"Tasks get {key} from Vault, which hides this row. Run `plenum set {quote(name)}`.")
