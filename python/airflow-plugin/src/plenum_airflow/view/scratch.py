"""A table in memory on which Airflow's endpoints search, sort and edit, so that no typed secret reaches its database."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any

from sqlalchemy import create_engine
from sqlalchemy.orm import Session

from ..writer.fields import Data
from .call import Kind

# What Airflow's responses need in a row that has only an ID.
DEFAULTS = {"conn_type": "", "is_encrypted": False, "is_extra_encrypted": False}


@contextmanager
def scratch(kind: Kind, rows: Iterable[Data]) -> Iterator[Any]:
    """Yields a session whose only table has these rows."""
    table = kind.model.__table__
    names = [column.name for column in table.columns]
    # Airflow's own definition may have collations of another database.
    constraints = {"id": " INTEGER PRIMARY KEY", kind.column: " UNIQUE"}
    columns = ", ".join(f'"{name}"{constraints.get(name, "")}' for name in names)
    engine = create_engine("sqlite://", hide_parameters=True)
    try:
        with Session(engine) as session:
            session.connection().exec_driver_sql(f'CREATE TABLE "{table.name}" ({columns})')
            if values := [{name: row.get(name, DEFAULTS.get(name)) for name in names} for row in rows]:
                session.connection().execute(table.insert(), values)
            yield session
    finally:
        engine.dispose()


def rows_of(kind: Kind, session: Any, statement: Any) -> dict[str, Data]:
    """Returns the selected rows by their IDs, without decrypting them."""
    return {row[kind.column]: dict(row) for row in session.execute(statement).mappings()}
