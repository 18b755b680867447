"""Answers the requests that change nothing: the list, one entry, and a connection's test."""

from __future__ import annotations

from typing import Any

from airflow.api_fastapi.app import get_auth_manager
from sqlalchemy import select

from ..writer.decide import Entry
from ..writer.fields import Data, changed_fields, data_of
from .call import CONNECTIONS, Call, is_in_vault
from .names import list_names
from .scratch import rows_of, scratch


def get_one(call: Call) -> Any:
    name = call.arguments[call.kind.parameter]
    entry = call.read([name]).get(name)
    return call.shown(name, entry) if entry and is_in_vault(entry) else call.airflow()


def get_page(call: Call) -> Any:
    """Reads only the page's entries, unless the order depends on their fields."""
    kind, session, table = call.kind, call.arguments["session"], call.kind.model.__table__
    readable = call.arguments[f"readable_{kind.name}s_filter"]
    sorted_by = {one.lstrip("-_") for one in call.arguments["order_by"].value} - {"id", kind.column, kind.field}
    columns = [column for column in table.columns if column.name in {"id", kind.column, *sorted_by}]
    rows = rows_of(kind, session, readable.to_orm(select(*columns)))
    names = list_names(call)
    ids = rows.keys() | _readable(call, {name for name, exists in names.items() if exists})
    entries: dict[str, Entry] = call.read(ids & names.keys()) if sorted_by else {}

    def is_gone(name: str) -> bool:
        return name in entries and not is_in_vault(entries[name]) and name not in rows

    # The index may not know of a deletion. The page is then filled up.
    while True:
        shown = {name: call.shown(name, entry) for name, entry in entries.items() if is_in_vault(entry)}
        page, total = _arrange(call, [{**rows.get(name, {}), kind.column: name, **shown.get(name, {})} for name in ids])
        entries.update(call.read(name for name in page if name in names and name not in entries))
        if not any(map(is_gone, page)):
            break
        ids = {name for name in ids if not is_gone(name)}

    found: dict[str, Any] = {name: call.shown(name, entries[name]) for name in page if is_in_vault(entries.get(name))}
    others = select(kind.model).where(table.c[kind.column].in_(set(page) - found.keys()))
    found.update((getattr(row, kind.column), row) for row in session.scalars(others))
    return {f"{kind.name}s": [found[name] for name in page if name in found], "total_entries": total}


def _arrange(call: Call, rows: list[Data]) -> tuple[list[str], int]:
    """Returns the page's IDs and the number of matches. In the default order, the database's rows come first."""
    kind = call.kind
    rows = sorted(rows, key=lambda row: ("id" not in row, row[kind.column]))
    with scratch(kind, [{**row, "is_encrypted": False} for row in rows]) as session:
        answer = call.airflow(session=session, **{f"readable_{kind.name}s_filter": None})
        return [getattr(one, kind.field) for one in getattr(answer, f"{kind.name}s")], answer.total_entries


def _readable(call: Call, ids: set[str]) -> set[str]:
    manager = get_auth_manager()
    if call.kind is CONNECTIONS:
        return set(manager.filter_authorized_connections(conn_ids=ids, user=call.user))
    return set(manager.filter_authorized_variables(variable_keys=ids, user=call.user))


def test_stored(call: Call) -> Any:
    """Airflow 3.3's page sends the masked row. Unchanged, it stands for the entry; Airflow judges any other body."""
    body = call.arguments["test_body"]
    name = body.connection_id
    entry = call.read(_readable(call, {name})).get(name)
    if entry is None or not is_in_vault(entry) or body.conn_type is None:
        return call.airflow()
    # The page sends a missing port as 0.
    sent = data_of({**body.model_dump(by_alias=True), "port": body.port or None})
    if changed_fields(data_of(call.shown(name, entry)), sent):
        return call.airflow()
    only_id = type(body).model_construct({"connection_id"}, connection_id=name, conn_type=body.conn_type)
    return call.airflow(test_body=only_id)
