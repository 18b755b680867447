"""
Parses an entry's metadata and its row in an index. Pure.

Anyone who may change an entry can write both, so every field is checked. The formats are defined in src/hub:
marks.ts, change-records.ts, connection-summary.ts and entry-index.ts.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any, Literal, Mapping

from plenum_airflow.timestamps import is_live, unix_ms

Record = Mapping[str, Any]


@dataclass(frozen=True)
class Details:
    """Details of the newest version at a path. The default values mean "unknown"."""

    checked: bool = False
    """Whether these details come from the entry's metadata rather than only from an index."""
    live: bool = True
    at: int | None = None
    by: str | None = None
    type: str | None = None
    project: str | None = None
    owner: str | None = None
    is_copy: bool = False
    copy_of: str | None = None
    synced: bool = False
    format: Literal["valid", "invalid", "unknown"] = "unknown"


@dataclass(frozen=True)
class Indexed:
    project: str | None
    owner: str | None
    newest: Record
    is_copy: bool = False


def from_index(hub: str, row: Indexed, now_ms: float) -> Details:
    newest = row.newest
    expires_at = number(newest.get("expiresAt"))
    return Details(
        live=row.is_copy or (newest.get("state") == "there" and (expires_at is None or expires_at > now_ms)),
        at=number(newest.get("at")),
        by=_author(hub, text(newest.get("by")), record(newest.get("record"))),
        type=_type(record(newest.get("connection"))),
        project=row.project,
        owner=row.owner,
        is_copy=row.is_copy,
    )


def from_metadata(hub: str, metadata: Record, row: Indexed | None, now_ms: float) -> Details:
    version = metadata["current_version"]
    newest = record(record(metadata.get("versions")).get(str(version)))
    if not newest:
        project, owner = (row.project, row.owner) if row else (None, None)
        return Details(checked=True, live=False, project=project, owner=owner)
    marks = record(metadata.get("custom_metadata"))
    at = unix_ms(newest["created_time"])

    def of_this_version(one: Record) -> Record:
        return one if (one.get("version"), one.get("at")) == (version, at) else {}

    def stored(key: str) -> Record:
        one = parse_record(marks.get(key))
        return of_this_version(one) if one.get("v") == 1 else {}

    indexed = of_this_version(row.newest) if row else {}
    change = stored(f"plenum-change-{version % 10}")
    own = marks if (marks.get("managed-by"), marks.get("hub")) == ("plenum", hub) else {}
    is_by_plenum = bool(change) or own.get("plenum-version") == str(version)
    return Details(
        checked=True,
        live=is_live(metadata, now_ms),
        at=at,
        by=_author(hub, text(indexed.get("by")) or text(record(newest.get("created_by")).get("actor")), change),
        type=_type(stored("plenum-change-connection") or record(indexed.get("connection"))),
        project=text(own.get("project")) or (row.project if row else None),
        owner=text(own.get("owner")) or (row.owner if row else None),
        is_copy="plenum-copy-of" in marks,
        copy_of=marks.get("plenum-copy-of"),
        synced=marks.get("sync-version") == str(version),
        format="invalid" if indexed.get("loss") else "valid" if is_by_plenum or "loss" in indexed else "unknown",
    )


def _author(hub: str, recorded: str | None, change: Record) -> str | None:
    """Returns the author. As in hub/formats/change-authors.ts, a name recorded by Vault overrides the change record."""
    prefix = f"plenum-{hub}-"
    role = text(change.get("role"))
    if role and (recorded is None or re.fullmatch(r"root|(\S+-)?approle", recorded)):
        recorded = f"role {role}"
    name = recorded or text(change.get("person")) or text(change.get("token"))
    if name is None:
        return None
    name = "root token" if name == "root" else re.sub(f"^(role )?{re.escape(prefix)}", r"\1", name)
    user = text(change.get("actor")) or "@".join(filter(None, (text(change.get(key)) for key in ("user", "machine"))))
    return f"{name} ({user})" if user and user != name else name


def _type(summary: Record) -> str | None:
    name = summary.get("type")
    return name if isinstance(name, str) and re.fullmatch(r"[\w.+-]{1,64}", name, re.ASCII) else None


def parse_record(source: object) -> Record:
    try:
        return record(json.loads(source)) if isinstance(source, str) else {}
    except (ValueError, RecursionError):
        return {}


def record(value: object) -> Record:
    return value if isinstance(value, dict) else {}


def items(value: object) -> list[Any]:
    return value if isinstance(value, list) else []


def number(value: object) -> int | None:
    """Returns the value if it is an integer that a browser accepts as a timestamp, otherwise None."""
    return value if type(value) is int and 0 <= value < 8e15 else None


def text(value: object) -> str | None:
    if not isinstance(value, str):
        return None
    short = value[:120]
    return (short if short.isprintable() else "".join(one if one.isprintable() else "?" for one in short)) or None
