"""Lists the entries of one kind without reading them, so that the number of requests does not grow with the hub."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from ..client import Denied
from ..page.indexes import read_indexes
from ..page.records import Record, from_index
from ..page.settings import Layout
from ..page.vault import DeniedError
from ..timestamps import is_live
from ..writer.vault import Vault
from .call import PARALLEL_REQUESTS, VARIABLES, Call


def list_names(call: Call) -> dict[str, bool]:
    """Returns whether each entry exists, as far as that is known. Vault also lists the deleted ones."""
    vault, now = call.vault, time.time() * 1000
    listed = dict(_walk(vault, "", is_nested=call.kind is VARIABLES))
    found = {name: metadata for name, metadata in listed.items() if call.kind.fits_vault(name)}
    if all(found.values()):
        return {name: is_live(metadata or {}, now) for name, metadata in found.items()}
    hub = call.settings["hub"]
    with ThreadPoolExecutor(PARALLEL_REQUESTS, thread_name_prefix="plenum") as pool:
        indexes = read_indexes(partial(_get, vault), Layout(hub, "together", vault.mount, vault.folders), pool)

        def exists(name: str) -> bool:
            path = f"{vault.folder}/{name}"
            if path in indexes.changed:
                return vault.read(name, with_value=False).data is not None
            row = indexes.rows.get(path)
            return row is None or not row.newest or from_index(hub, row, now).live

        return dict(zip(found, pool.map(exists, found), strict=True))


def _walk(vault: Vault, below: str, *, is_nested: bool) -> Iterator[tuple[str, Record | None]]:
    """Only OpenBao and the embedded server include metadata in the listing."""
    path, params = f"{vault.folder}/{below}".rstrip("/"), {"list": "true"}
    listed = vault.send("get", "detailed-metadata", path, params=params)
    listed = listed or vault.send("get", "metadata", path, params=params) or {}
    for key in listed.get("keys", []):
        if not key.endswith("/"):
            yield below + key, (listed.get("key_info") or {}).get(key)
        elif is_nested:
            yield from _walk(vault, below + key, is_nested=True)


def _get(vault: Vault, path: str, *, listing: bool = False) -> Any:
    api, _, rest = path.removeprefix(f"{vault.mount}/").partition("/")
    try:
        return vault.send("get", api, rest, params={"list": "true"} if listing else {})
    except Denied:
        raise DeniedError from None
