"""
The entries that plenum.yaml marks as case-insensitive, because they moved from AIRFLOW_CONN_* or AIRFLOW_VAR_*.

Their IDs come with Airflow's files or settings, so a lookup of any other ID costs no second request.
"""

from __future__ import annotations

import json

from .config import backend_list


def other_spelling(kind: str, name: object) -> str | None:
    """Returns the ID of the marked entry that `name` spells differently."""
    ids: list[str] = json.loads(backend_list("case_insensitive") or "{}").get(kind, [])
    if name in ids:
        return None
    # Airflow upper-cases an ID in the same way to get the name of its environment variable.
    return next((one for one in ids if one.upper() == str(name).upper()), None)
