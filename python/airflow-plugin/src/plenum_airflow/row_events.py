"""
Notices each connection or variable that an Airflow process writes to its database, and has `hidden_writes` check it.

Airflow has no listener for these, so this uses SQLAlchemy's events. It goes by the names of the tables, because the
backend loads it before Airflow's models can be imported.
"""

from __future__ import annotations

import os
from typing import Any, Mapping

from sqlalchemy import event
from sqlalchemy.orm import Mapper, Session, object_mapper

from . import hidden_writes
from .callers import caller

# The column with the ID, by table.
IDS = {"connection": "conn_id", "variable": "key"}


def decrypted(stored: Mapping[str, Any]) -> dict[str, Any]:
    from airflow.models.crypto import get_fernet

    row = dict(stored)
    for column, flag in (("password", "is_encrypted"), ("val", "is_encrypted"), ("extra", "is_extra_encrypted")):
        if row.get(column) and row[flag]:
            row[column] = get_fernet().decrypt(row[column].encode()).decode()
    return row


def _is_watched(table: Any, bind: Any) -> bool:
    return (
        getattr(table, "name", None) in IDS
        # The view of Vault runs Airflow's endpoints on a table in memory.
        and str(bind.engine.url) != "sqlite://"
        and os.environ.get("PLENUM_WRITES_ROWS") != "1"
        # Nobody chose these values, and `airflow db reset` must not fail over them.
        and caller("airflow.utils.db.create_default_connections") is None
    )


def _row_of(mapper: Any, target: Any) -> dict[str, Any]:
    return decrypted({one.columns[0].name: getattr(target, one.key) for one in mapper.column_attrs})


def _check(table: Any, row: Mapping[str, Any]) -> None:
    hidden_writes.check_row(table.name, row[IDS[table.name]], row)


@event.listens_for(Mapper, "before_insert")  # type: ignore[untyped-decorator]
def _check_new_row(mapper: Any, connection: Any, target: Any) -> None:
    if _is_watched(mapper.local_table, connection):
        _check(mapper.local_table, _row_of(mapper, target))


@event.listens_for(Session, "transient_to_pending")  # type: ignore[untyped-decorator]
def _check_added_row(session: Any, target: Any) -> None:
    """`airflow connections add` prints its success before it writes the row."""
    is_connection = getattr(target, "__tablename__", None) == "connection"
    if is_connection and caller("airflow.cli.commands.connection_command.connections_add"):
        _check_new_row(object_mapper(target), session.get_bind(), target)


@event.listens_for(Mapper, "before_update")  # type: ignore[untyped-decorator]
def _check_changed_row(mapper: Any, connection: Any, target: Any) -> None:
    table = mapper.local_table
    # This command changes no value, and must reach old rows too.
    if _is_watched(table, connection) and caller("airflow.cli.commands.rotate_fernet_key_command.") is None:
        _check(table, _row_of(mapper, target))


@event.listens_for(Mapper, "before_delete")  # type: ignore[untyped-decorator]
def _note_deleted_row(mapper: Any, connection: Any, target: Any) -> None:
    if _is_watched(mapper.local_table, connection) and mapper.local_table.name == "connection":
        hidden_writes.note_deletion("connection", target.conn_id)


@event.listens_for(Session, "do_orm_execute")  # type: ignore[untyped-decorator]
def _check_statement(state: Any) -> None:
    """`Variable.delete` sends a statement instead of an object, and so does `Variable.set` in newer versions."""
    table: Any = getattr(state.statement, "table", None)
    if getattr(table, "name", None) != "variable" or not _is_watched(table, bind := state.session.get_bind()):
        return
    if state.is_insert:
        _check(table, decrypted(state.statement.compile(dialect=bind.dialect).params))
    # In older versions, `Variable.set` deletes the row first.
    elif state.is_delete and caller("airflow.models.variable.set", "airflow.models.variable._set") is None:
        call = caller("airflow.models.variable.delete")
        key = call and call.f_locals["key"]
        if key and state.session.execute(table.select().where(table.c.key == key)).first() is None:
            hidden_writes.check_deletion(key)
        elif key:
            hidden_writes.note_deletion("variable", key)
