"""Lists the entries of one kind without reading them, so that the number of requests does not grow with the hub."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from ..records import Record
from ..timestamps import is_live
from ..viewer import team_prefixes
from .call import PARALLEL_REQUESTS, VARIABLES, Call
from .indexes import is_live_in_index, read_indexes


def list_names(call: Call) -> dict[str, bool]:
    """Returns whether each entry exists, as far as that is known. Vault also lists the deleted ones."""
    vault, now, teams = call.viewer, time.time() * 1000, team_prefixes(call.view)
    with ThreadPoolExecutor(PARALLEL_REQUESTS, thread_name_prefix="plenum") as pool:
        listings = pool.map(lambda team: [(team, *one) for one in _walk(call, team, "")], teams)
        found = [one for listing in listings for one in listing if call.kind.fits_vault(one[1])]
        is_detailed = all(metadata for _, _, metadata in found)
        indexed, changed = ({}, set()) if is_detailed else read_indexes(vault, pool, is_apart=call.view["isApart"])

        def exists(listed: tuple[str, str, Record | None]) -> bool:
            team, name, metadata = listed
            path = f"{vault.folder}/{team}{name}"
            if metadata:
                return is_live(metadata, now)
            if path in changed:
                return vault.describe(team + name).data is not None
            return not indexed.get(path) or is_live_in_index(indexed[path], now)

        names: dict[str, bool] = {}
        for (team, name, _), is_there in zip(found, (map if is_detailed else pool.map)(exists, found), strict=True):
            names[name] = names.get(name, False) or is_there
            call.teams_of.setdefault(name, []).append(team)
        return names


def _walk(call: Call, team: str, below: str) -> Iterator[tuple[str, Record | None]]:
    """Only OpenBao and the embedded server include metadata in the listing."""
    vault = call.viewer
    path, params = f"{vault.folder}/{team}{below}".rstrip("/"), {"list": "true"}
    listed = vault.send("get", "detailed-metadata", path, params=params)
    listed = listed or vault.send("get", "metadata", path, params=params) or {}
    for key in listed.get("keys", []):
        if not key.endswith("/"):
            yield below + key, (listed.get("key_info") or {}).get(key)
        # With `teams: moving`, the teams' folders have only copies.
        elif call.kind is VARIABLES and (team + below + key)[:-1] not in call.view["teams"]:
            yield from _walk(call, team, below + key)
