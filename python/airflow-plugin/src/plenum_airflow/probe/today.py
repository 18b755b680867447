"""An extension of the probe that reports what an Airflow gets before it is connected to Vault: from its own secrets
backend, its environment and its database, in that order.

It reports digests. Only if the order has a `sealKey` does it add the values, encrypted with that key.
"""

from __future__ import annotations

import contextlib
import os
import re
from functools import partial
from pathlib import Path
from typing import Any

from .answer import say
from .backend import UNAVAILABLE, fields_of, read_value, seal, traced
from .chain import look_up
from .database import row_values
from .digest import digests_of
from .lookups import airflow_version, build_backends
from .settings import Settings

KINDS = {"CONN": "connection", "VAR": "variable"}


def defined_in_environment(known: list[tuple[str, str]]) -> list[tuple[str, str]]:
    """A variable's name does not show the ID's case, so a known spelling takes its place."""
    taken = {(kind, name.upper()) for kind, name in known}
    matches = (re.fullmatch("AIRFLOW_(CONN|VAR)_([^a-z]+)", name) for name in sorted(os.environ))
    return [(KINDS[one[1]], one[2].lower()) for one in matches if one and (KINDS[one[1]], one[2]) not in taken]


def read_variable(name: str, is_file: bool) -> str | None:
    text = os.environ.get(name)
    if not (is_file and text):
        return text
    # A task cannot read such a key file either.
    with contextlib.suppress(OSError):
        return Path(text).read_bytes().decode(errors="replace")
    return None


def as_in_task(name: str) -> Any:
    """The API server reads `?timeout=10` in a URI as a number, and a task reads it as text."""
    from airflow.sdk import Connection

    text = os.environ["AIRFLOW_CONN_" + name.upper()]
    if text.lstrip().startswith("{") or not hasattr(Connection, "from_uri"):
        return None
    return Connection.from_uri(text, name)


def extend(order: dict[str, Any], _connections: dict[str, Any]) -> None:
    from airflow.configuration import conf

    def report(kind: str, name: str, source: str, found: Any, in_task: Any = None) -> None:
        if found is None:
            return
        sealed = None
        if "sealKey" in order:
            from cryptography.fernet import Fernet

            sealed = seal(Fernet(order["sealKey"]), fields_of(kind, found))
        digests = digests_of(order["key"], kind, found)
        of_task = in_task and digests_of(order["key"], kind, in_task)
        say(kind="today", of=kind, id=name, source=source, digests=digests, sealed=sealed, inTask=of_task)

    is_new = not airflow_version().startswith("2.")
    is_server = is_new and order["component"] == "api-server"
    for_task = is_new and not is_server
    has_database = not (for_task and order["component"] == "worker")
    backend, environment, _ = build_backends(for_task)
    rows, database_error = row_values(conf) if has_database else ({}, None)
    known = list(dict.fromkeys([*map(tuple, order["entries"]), *rows]))
    backend_error, is_down = None, backend is None
    for kind, name in [*known, *defined_in_environment(known)]:
        stored, error = (None, None) if is_down else traced(backend, partial(read_value, backend, kind, name))
        backend_error, is_down = backend_error or error, is_down or error in UNAVAILABLE
        own = look_up([environment], kind, name)[1]
        if stored is not None:
            report(kind, name, "backend", stored)
        elif own is not None:
            report(kind, name, "environment", own, as_in_task(name) if is_server and kind == "connection" else None)
        else:
            report(kind, name, "database", rows.get((kind, name)))
    for name, is_file in order["variables"]:
        report("env", name, "environment", read_variable(name, is_file))
    settings = Settings()
    for name in sorted({*order["options"], *map(".".join, conf.sensitive_config_values)}):
        suffix, place, _ = settings.find(*name.split(".", 1))
        # Without a setting, Airflow makes up some keys in each process.
        if suffix == "_secret" or (place is not None and name in order["options"]):
            source = "backend" if suffix == "_secret" else "environment" if place in os.environ else "config"
            report("option", name, source, conf.get(*name.split(".", 1), fallback=None))
    say(kind="today-end", hasRows=has_database and not database_error, rowsError=database_error, error=backend_error)
