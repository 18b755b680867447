"""
Watches the connection rows that a web request changes, and saves them to Vault when its transaction commits.

Airflow has no listener for connections, so this uses SQLAlchemy's events. Outside a request, as in the CLI, they do nothing.
"""

from __future__ import annotations

import json
from typing import Any

from airflow.models.connection import Connection
from airflow.models.log import Log
from sqlalchemy import event
from sqlalchemy.orm import Session, object_session

from ..config import plugin_settings
from ..row_events import decrypted
from .decide import Change, Refusal, require_no_team
from .fields import data_of, tree_of
from .request import Request, current_request
from .save import Save

# The keys in a session's `info`.
ROWS, SAVE = "plenum_rows", "plenum_save"


def read_row(connection: Any, row_id: int) -> dict[str, Any] | None:
    """Locks the row, so that the difference between two reads is this transaction's own change."""
    table = Connection.__table__
    found = connection.execute(table.select().where(table.c.id == row_id).with_for_update()).mappings().first()
    return None if found is None else decrypted(found)


def _watched_rows(target: Any) -> dict[int, Any] | None:
    """Returns the session's changed rows as they were before, by primary key."""
    if current_request.get() is None or "writer" not in plugin_settings():
        return None
    rows: dict[int, Any] = object_session(target).info.setdefault(ROWS, {})
    return rows


@event.listens_for(Connection, "after_insert")  # type: ignore[untyped-decorator]
def _note_new_row(_mapper: Any, _connection: Any, target: Any) -> None:
    if (rows := _watched_rows(target)) is not None:
        rows.setdefault(target.id, None)


@event.listens_for(Connection, "before_update")  # type: ignore[untyped-decorator]
@event.listens_for(Connection, "before_delete")  # type: ignore[untyped-decorator]
def _note_old_row(_mapper: Any, connection: Any, target: Any) -> None:
    if (rows := _watched_rows(target)) is not None and target.id not in rows:
        rows[target.id] = read_row(connection, target.id)


@event.listens_for(Connection, "before_update")  # type: ignore[untyped-decorator]
def _keep_hidden_keys(_mapper: Any, _connection: Any, target: Any) -> None:
    """Airflow 2's form drops a secret in `extra` unless it is typed again, which would delete it in Vault too."""
    request, rows = current_request.get(), _watched_rows(target)
    if request and request.hidden_keys and rows and rows[target.id]:
        old, new = (tree_of({"extra": text}) for text in (rows[target.id]["extra"], target.extra))
        kept = {key: value for key, value in (old or {}).get("extra", {}).items() if key in request.hidden_keys}
        if kept and new is not None:
            target.extra = json.dumps({**kept, **new.get("extra", {})})


@event.listens_for(Log, "after_insert")  # type: ignore[untyped-decorator]
def _note_user(_mapper: Any, _connection: Any, target: Any) -> None:
    """Airflow's audit log has the user's name with every auth manager."""
    if (request := current_request.get()) is not None:
        request.user = target.owner


@event.listens_for(Session, "before_commit")  # type: ignore[untyped-decorator]
def _write(session: Any) -> None:
    request = current_request.get()
    if request is None or session.in_nested_transaction():
        return
    # The database checks its constraints first.
    session.flush()
    rows = session.info.pop(ROWS, None)
    if not rows:
        return
    pairs = [(old, read_row(session.connection(), row_id)) for row_id, old in rows.items()]
    with request.refusing("Not saved" if any(new for _, new in pairs) else "Not deleted"):
        changes = [_change_of(old, new, request) for old, new in pairs if old or new]
        session.info[SAVE] = save = Save(plugin_settings()["writer"], request.user)
        save.plan_rows(changes)
        save.write()


@event.listens_for(Session, "after_commit")  # type: ignore[untyped-decorator]
def _finish(session: Any) -> None:
    if SAVE in session.info:
        session.info.pop(SAVE).finish()


@event.listens_for(Session, "after_transaction_end")  # type: ignore[untyped-decorator]
def _undo(session: Any, transaction: Any) -> None:
    if transaction.parent is None:
        session.info.pop(ROWS, None)
        if SAVE in session.info:
            session.info.pop(SAVE).undo()


def _change_of(old: Any, new: Any, request: Request) -> Change:
    if old and new and old["conn_id"] != new["conn_id"]:
        raise Refusal("A connection in Vault cannot be renamed here. Create one with the new ID, then delete this one.")
    require_no_team(new or {})
    is_typed = bool(new and new["password"]) and new["password"] == request.typed_password
    return Change((new or old)["conn_id"], old and data_of(old), new and data_of(new), is_typed)
