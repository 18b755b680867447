"""Reads the indexes that `plenum apply` publishes, and the lists of entries that users have changed since then."""

from __future__ import annotations

from collections.abc import Iterable
from concurrent.futures import Executor
from dataclasses import dataclass, field
from typing import Any, Callable

from plenum_airflow.page.records import Indexed, Record, items, number, parse_record, record, text
from plenum_airflow.page.settings import Layout
from plenum_airflow.page.vault import DeniedError

# Takes a path below /v1, and `listing`.
Get = Callable[..., Any]

MAX_PARTS = 50
MAX_CHANGES = 100


@dataclass
class Indexes:
    names: set[str] = field(default_factory=set)
    """The projects' names in Vault."""
    rows: dict[str, Indexed] = field(default_factory=dict)
    changed: set[str] = field(default_factory=set)
    oldest_at: int | None = None
    """The time of the oldest index, or None if the hub has no index."""
    has_overflowed: bool = False
    """Whether a change list has overflowed and dropped changes that are not yet in its index."""


def read_indexes(get: Get, settings: Layout, pool: Executor) -> Indexes:
    folder = f"plenum/{settings.hub}/catalog"
    keys = (get(f"{settings.mount}/metadata/{folder}", listing=True) or {}).get("keys", [])
    names = sorted({key.rstrip("/") for key in keys} - {"_applied"})

    def read(path: str) -> Record:
        try:
            response = get(f"{settings.mount}/data/{folder}/{path}") or {}
        except DeniedError:
            # The policy covers only declared projects. Entries without an index row are looked up individually.
            return {}
        stored = parse_record(record(response.get("data")).get("json"))
        return stored if stored.get("format") == 1 else {}

    def read_project(name: str) -> tuple[str, list[Record], Record]:
        first = read(f"{name}/index")
        more = range(2, min(number(first.get("parts")) or 1, MAX_PARTS) + 1)
        return name, [first, *(read(f"{name}/index/{part}") for part in more)], read(f"{name}/changes")

    return merge_indexes(settings, pool.map(read_project, names))


def merge_indexes(settings: Layout, projects: Iterable[tuple[str, list[Record], Record]]) -> Indexes:
    merged = Indexes()
    dated = []
    for name, parts, changes in projects:
        merged.names.add(name)
        dated += [(at, name, part) for part in parts if (at := number(part.get("at"))) is not None]
        seen = min(number(part.get("changesSeen")) or 0 for part in parts)
        unseen = [one for one in map(record, items(changes.get("changed"))) if (number(one.get("since")) or 0) > seen]
        merged.changed.update(one["path"] for one in unseen if isinstance(one.get("path"), str))
        merged.has_overflowed |= len(unseen) >= MAX_CHANGES
    dated.sort(key=lambda one: one[0])
    merged.oldest_at = dated[0][0] if dated else None
    for _, name, part in dated:
        project, owner = text(part.get("project")), text(part.get("owner"))
        entries = [record(one) for one in items(part.get("entries"))]
        rows = [(one.get("path"), Indexed(project, owner, record(one.get("newest")))) for one in entries]
        rows += [(path, Indexed(project, owner, {}, is_copy=True)) for path in items(part.get("copies"))]
        merged.rows.update((path, row) for path, row in rows if isinstance(path, str) and _owns(settings, name, path))
    return merged


def _owns(settings: Layout, name: str, path: str) -> bool:
    """
    Checks that an index may describe a path. With `teams: apart`, each team writes its own index, which must not hide
    or relabel another team's entries.
    """
    own = tuple(f"{folder}/{name}/" for folder in settings.folders.values())
    return settings.teams != "apart" or name == "_hub" or path.startswith(own)
