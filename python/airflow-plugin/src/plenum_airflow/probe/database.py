"""Reads Airflow's database. Values are read only to compare them with Vault's, or to import them."""

from __future__ import annotations

import os
import threading
from types import SimpleNamespace
from typing import Any, Callable, Mapping, TypeVar

from .digest import CONNECTION_FIELDS, digests_of

T = TypeVar("T")

# The ID column of each table, its other columns, and the flag of each one that may be encrypted.
TABLES = {
    "connection": ("conn_id", CONNECTION_FIELDS, {"password": "is_encrypted", "extra": "is_extra_encrypted"}),
    "variable": ("key", ("val",), {"val": "is_encrypted"}),
}
IDS_PER_QUERY = 500


def engine_of(conf: Any) -> Any:
    """Returns None for an SQLite database without tables."""
    from airflow import settings
    from sqlalchemy import create_engine, inspect
    from sqlalchemy.engine import make_url

    url = conf.get("database", "sql_alchemy_conn")
    if not url.startswith("sqlite"):
        return settings.engine if url == settings.SQL_ALCHEMY_CONN else create_engine(url)
    engine = create_engine(url)
    # Connecting would create the file.
    return engine if os.path.isfile(make_url(url).database or "") and inspect(engine).has_table("connection") else None


def query_ids(conf: Any) -> set[tuple[str, ...]]:
    from sqlalchemy import column, literal_column, select, table, union_all

    def ids(kind: str) -> Any:
        return select(literal_column(f"'{kind}'"), column(TABLES[kind][0])).select_from(table(kind))

    engine = engine_of(conf)
    if engine is None:
        return set()
    with engine.connect() as connection:
        return set(map(tuple, connection.execute(union_all(*map(ids, TABLES)))))


def query_differing(conf: Any, key: str, in_vault: Mapping[tuple[str, str], Any]) -> list[str]:
    from sqlalchemy import column, select, table

    differing = []
    with engine_of(conf).connect() as connection:
        for kind, (id_column, fields, flags) in TABLES.items():
            names = [name for one, name in in_vault if one == kind]
            query = select(*map(column, (id_column, *fields, *flags.values()))).select_from(table(kind))
            for start in range(0, len(names), IDS_PER_QUERY):
                wanted = column(id_column).in_(names[start : start + IDS_PER_QUERY])
                for row in connection.execute(query.where(wanted)).mappings():
                    found = in_vault.get((kind, row[id_column]))
                    own = row_value(kind, dict(row))
                    if found is not None and (
                        own is None or digests_of(key, kind, own, ()) != digests_of(key, kind, found, ())
                    ):
                        differing.append(f"{kind}:{row[id_column]}")
    return differing


def query_values(conf: Any) -> dict[tuple[str, str], Any]:
    from sqlalchemy import column, inspect, select, table

    engine, values = engine_of(conf), {}
    if engine is None or not inspect(engine).has_table("connection"):
        return {}
    with engine.connect() as connection:
        for kind, (id_column, fields, flags) in TABLES.items():
            query = select(*map(column, (id_column, *fields, *flags.values()))).select_from(table(kind))
            for row in connection.execute(query).mappings():
                values[kind, row[id_column]] = row_value(kind, dict(row))
    return values


def row_value(kind: str, row: dict[str, Any]) -> Any:
    """Returns what a lookup gets from the row, or None if Airflow cannot decrypt it."""
    from airflow.models.crypto import get_fernet
    from cryptography.fernet import InvalidToken

    for name, flag in TABLES[kind][2].items():
        try:
            row[name] = get_fernet().decrypt(row[name].encode()).decode() if row[name] and row[flag] else row[name]
        except InvalidToken:
            return None
    if kind == "variable":
        return row["val"]
    # Airflow does this to the type that it reads from Vault.
    conn_type = "postgres" if row["conn_type"] == "postgresql" else (row["conn_type"] or "").replace("-", "_")
    return SimpleNamespace(**{**row, "conn_type": conn_type})


def in_time(seconds: float, query: Callable[[], T], empty: T) -> tuple[T, str | None]:
    """Returns the result, or `empty` and the class of the error."""
    outcomes: list[tuple[T, str | None]] = [(empty, "TimeoutError")]

    def run() -> None:
        try:
            outcomes.append((query(), None))
        except Exception as error:
            outcomes.append((empty, type(error).__name__))

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    thread.join(seconds)
    return outcomes[-1]


def database_ids(conf: Any) -> tuple[set[tuple[str, ...]], str | None]:
    """Returns (kind, ID) pairs."""
    return in_time(5, lambda: query_ids(conf), set())


def row_values(conf: Any) -> tuple[dict[tuple[str, str], Any], str | None]:
    """Returns the value of every row, by kind and ID."""
    return in_time(60, lambda: query_values(conf), {})


def differing_rows(conf: Any, key: str, in_vault: Mapping[tuple[str, str], Any]) -> tuple[list[str], str | None]:
    """Returns the subjects whose row is not what Vault gave for the same kind and ID."""
    return in_time(60, lambda: query_differing(conf, key, in_vault), []) if in_vault else ([], None)
