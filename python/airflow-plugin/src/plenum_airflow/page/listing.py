"""Lists a hub's connections and variables with a number of requests that does not grow with the hub."""

from __future__ import annotations

import time
from collections.abc import Container, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from plenum_airflow.page.indexes import Indexes, read_indexes
from plenum_airflow.page.records import Details, Record, from_index, from_metadata
from plenum_airflow.page.rows import Place, Row, make_rows, place_of
from plenum_airflow.page.settings import KINDS, Kind, Settings
from plenum_airflow.page.vault import Vault

MAX_LOOKUPS = 300
PARALLEL_REQUESTS = 4


@dataclass(frozen=True)
class Listing:
    at: int
    rows: list[Row]
    indexed_at: int | None
    """The time of the oldest index, if any row relies on one."""
    notices: list[str]


def read_listing(vault: Vault, settings: Settings, in_database: Mapping[Kind, Container[str]]) -> Listing:
    now = int(time.time() * 1000)
    with ThreadPoolExecutor(PARALLEL_REQUESTS, thread_name_prefix="plenum") as pool:
        indexes = read_indexes(vault.get, settings, pool)
        found = {
            place: metadata
            for kind in KINDS
            for path, metadata in _walk(vault, settings.mount, settings.folders[kind], is_detailed=True)
            if (place := place_of(settings, indexes.names, kind, path))
        }
        # An entry that was removed with its metadata is no longer listed.
        for path, row in indexes.rows.items():
            for kind in KINDS:
                is_entry = row.newest and path.startswith(f"{settings.folders[kind]}/")
                place = place_of(settings, indexes.names, kind, path) if is_entry else None
                if place and place.id in in_database[kind]:
                    found.setdefault(place, {"current_version": 0})
        without_metadata = [place for place, metadata in found.items() if metadata is None]
        outdated = [place for place in without_metadata if _is_outdated(place.path, indexes)]
        shadowing = [place for place in without_metadata if place.id in in_database[place.kind]]
        lookups = list(dict.fromkeys([*outdated, *shadowing]))[:MAX_LOOKUPS]
        responses = pool.map(lambda place: vault.get(f"{settings.mount}/metadata/{place.path}"), lookups)
        for place, metadata in zip(lookups, responses, strict=True):
            # The entry may have been removed after it was listed.
            found[place] = metadata or {"current_version": 0}

    def details_of(place: Place, metadata: Record | None) -> Details:
        row = indexes.rows.get(place.path)
        if metadata is not None:
            return from_metadata(settings.hub, metadata, row, now)
        return Details() if row is None or _is_outdated(place.path, indexes) else from_index(settings.hub, row, now)

    details = {place: details_of(place, metadata) for place, metadata in found.items()}
    unchecked = [one for one in details.values() if not one.checked]
    return Listing(
        at=now,
        rows=make_rows(settings, details, in_database),
        indexed_at=indexes.oldest_at if unchecked else None,
        notices=_notices(indexes, unchecked),
    )


def _is_outdated(path: str, indexes: Indexes) -> bool:
    if indexes.oldest_at is None:
        return False
    row = indexes.rows.get(path)
    return row is None or path in indexes.changed or not (row.newest or row.is_copy)


def _notices(indexes: Indexes, unchecked: list[Details]) -> list[str]:
    if Details() in unchecked:
        return ["Some entries have no details, and may be deleted or copies. Run `plenum apply` to publish an index."]
    if unchecked and indexes.has_overflowed:
        return ["Many entries have changed since the last `plenum apply`, so some details are out of date."]
    return []


def _walk(vault: Vault, mount: str, folder: str, *, is_detailed: bool) -> Iterator[tuple[str, Record | None]]:
    """Yields every path under the folder. Only OpenBao and the embedded server include metadata in the listing."""
    detailed = vault.get(f"{mount}/detailed-metadata/{folder}", listing=True) if is_detailed else None
    listed = detailed or vault.get(f"{mount}/metadata/{folder}", listing=True) or {}
    for key in listed.get("keys", []):
        if key.endswith("/"):
            yield from _walk(vault, mount, f"{folder}/{key[:-1]}", is_detailed=detailed is not None)
        else:
            yield f"{folder}/{key}", (listed.get("key_info") or {}).get(key)
