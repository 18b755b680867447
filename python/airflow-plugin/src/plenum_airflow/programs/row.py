"""Looks for one entry in Airflow's environment and database, or writes a variable's row. Prints no value."""

from __future__ import annotations

import json
import os
from typing import Any

from ..probe.database import query_ids, query_values
from .database import avoid_vault


def write_variable(key: str, value: str, description: str | None) -> None:
    """Does not use `Variable.set`, which would drop the row's description and team."""
    os.environ["PLENUM_WRITES_ROWS"] = "1"
    from airflow.models.variable import Variable
    from airflow.utils.session import create_session

    with create_session() as session:
        row = session.query(Variable).filter(Variable.key == key).one_or_none()
        if row is None:
            session.add(Variable(key=key, val=value, description=description))
        else:
            row.val = value


def main(order: dict[str, Any]) -> None:
    output = os.fdopen(os.dup(1), "w")
    action, kind, name = order["action"], order["kind"], order["id"]
    if action == "is-in-environment":
        answer = "AIRFLOW_VAR_" + name.upper() in os.environ
    else:
        avoid_vault(order["noWaitVariable"])
        from airflow.configuration import conf

        if action == "has-row":
            answer = (kind, name) in query_ids(conf)
        else:
            write_variable(name, order["value"], order.get("description"))
            answer = query_values(conf).get((kind, name)) == order["value"]
    print("\n" + order["mark"] + json.dumps(answer), file=output, flush=True)
