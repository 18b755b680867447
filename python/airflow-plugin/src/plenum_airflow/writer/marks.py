"""
Computes an entry's custom metadata after a save. Pure.

The formats are defined in `hub/formats/marks.ts`, `hub/formats/change-records.ts` and `hub/connection-summary.ts`.
"""

from __future__ import annotations

import json
import re
from typing import Any, Dict, Mapping, Optional

from .decide import Change, Entry, is_recorded, row_digest
from .fields import Data, is_equal

# A merge patch: None removes a key.
Marks = Dict[str, Optional[str]]

MAX_VALUE_BYTES = 512
MAX_NAME_LENGTH = 80

# Stricter than `airflow/detect/randomness.ts`: anything else may be a secret in the wrong field.
WORD = r"(?:[a-z0-9_-]{1,19}|[a-z_-]{20,31})"
SERVER = re.compile(rf"((?:https?://)?{WORD}(?:\.{WORD}){{0,6}}(?::[0-9]{{1,5}})?/?)((?<=/)[^@]+)?")
OMITTED = "..."


def ownership(conn_id: str, entry: Entry, projects: list[dict[str, Any]]) -> Marks:
    """An entry that is created again stays in its project."""
    marks: Marks = next(one["marks"] for one in projects if conn_id.startswith(one["prefix"]))
    return {
        key: value for key, value in marks.items() if "project" not in entry.marks or key not in ("project", "owner")
    }


def sync_record(change: Change, entry: Entry, data: Data | None, version: int, key: str) -> Marks:
    """Records which row the entry was saved from. `entry` is the state before the save."""
    if change.after is None:
        return {"sync-digest": "gone", "sync-version": str(version)}
    is_in_sync = is_equal(data, change.after)
    # The row was also changed in another way, so it is not the one that the entry came from.
    if not is_in_sync and "sync-digest" in entry.marks and not is_recorded(change, entry, key):
        return {}
    # Version 0 says that the row has outdated fields.
    digest = row_digest(key, change.id, change.after)
    return {"sync-digest": digest, "sync-version": str(version if is_in_sync else 0)}


def change_record(version: int, at: int, author: Mapping[str, str], fields: list[str] | None) -> Marks:
    """`fields` is None for a deletion."""
    record: dict[str, Any] = {"v": 1, "version": version, "at": at}

    def add(**more: Any) -> bool:
        fits = len(_text({**record, **more})) <= MAX_VALUE_BYTES
        if fits:
            record.update(more)
        return fits

    for name, value in author.items():
        add(**{name: value[:MAX_NAME_LENGTH]})
    for count in range(0 if fields is None else len(fields) + 1):
        names = [name[:MAX_NAME_LENGTH] for name in fields or []]
        if not add(fields=names[:count], moreFields=len(names) - count):
            break
    return {f"plenum-change-{'deleted' if fields is None else version % 10}": _text(record)}


def summary_record(version: int, at: int, data: Data) -> Marks:
    """The type, host and port, for users who may not read the value."""
    record: dict[str, Any] = {"v": 1, "version": version, "at": at}
    kind, host, port = (str(data.get(name) or "") for name in ("conn_type", "host", "port"))
    if re.fullmatch(WORD, kind):
        record["type"] = "postgres" if kind == "postgresql" else kind.replace("-", "_")
    if host:
        server = SERVER.fullmatch(host)
        record["host"] = server[1] + (OMITTED if server[2] else "") if server else OMITTED
    if re.fullmatch("[0-9]{1,5}", port):
        record["port"] = int(port)
    return {"plenum-change-connection": _text(record)}


def _text(record: dict[str, Any]) -> str:
    return json.dumps(record, separators=(",", ":")).replace("\x7f", "?")
