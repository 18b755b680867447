"""Reads the indexes that `plenum apply` publishes, and their change lists. `hub/formats/entry-index.ts` defines both."""

from __future__ import annotations

from concurrent.futures import Executor

from ..client import Denied
from ..records import Record, items, number, parse_record, record
from ..writer.vault import Vault

MAX_PARTS = 50


def read_indexes(vault: Vault, pool: Executor, *, is_apart: bool) -> tuple[dict[str, Record], set[str]]:
    """Returns the newest version of each indexed path, and the paths that have changed since."""
    folder = f"{vault.records}/catalog"
    keys = (vault.send("get", "metadata", folder, params={"list": "true"}) or {}).get("keys", [])

    def read(path: str) -> Record:
        try:
            response = vault.send("get", "data", f"{folder}/{path}") or {}
        except Denied:
            # The policy covers only declared projects.
            return {}
        stored = parse_record(record(response.get("data")).get("json"))
        return stored if stored.get("format") == 1 else {}

    def read_project(name: str) -> tuple[str, list[Record], Record]:
        first = read(f"{name}/index")
        more = range(2, min(number(first.get("parts")), MAX_PARTS) + 1)
        return name, [first, *(read(f"{name}/index/{part}") for part in more)], read(f"{name}/changes")

    changed: set[str] = set()
    dated = []
    for name, parts, changes in pool.map(read_project, sorted({key.rstrip("/") for key in keys} - {"_applied"})):
        seen = min(number(part.get("changesSeen")) for part in parts)
        unseen = [one for one in map(record, items(changes.get("changed"))) if number(one.get("since")) > seen]
        changed.update(str(one.get("path")) for one in unseen)
        # An isolated team writes its own index, which must not hide another team's entries.
        own = f"{vault.folder}/{name}/" if is_apart and name != "_hub" else ""
        dated += [(part, own) for part in parts]
    newest = {
        path: record(one.get("newest"))
        for part, own in sorted(dated, key=lambda one: number(one[0].get("at")))
        for one in map(record, items(part.get("entries")))
        if (path := str(one.get("path"))).startswith(own)
    }
    return newest, changed


def is_live_in_index(newest: Record, now_ms: float) -> bool:
    return newest.get("state") == "there" and not 0 < number(newest.get("expiresAt")) <= now_ms
