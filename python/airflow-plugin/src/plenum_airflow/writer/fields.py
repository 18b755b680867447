"""Converts a row to an entry's data, as `sources/read/airflow-db/row-reader.ts` does, and applies edits to it. Pure."""

from __future__ import annotations

import json
import math
import re
from typing import Any, Dict, Iterator, Mapping

from ..fingerprint import number

Data = Dict[str, Any]

FIELDS = ("conn_type", "description", "host", "login", "password", "schema", "port", "extra")
EMPTY = (None, "")


def data_of(row: Mapping[str, Any]) -> Data:
    data = {name: row[name] for name in FIELDS if row[name] not in EMPTY}
    tree = tree_of(data)
    return data if tree is None or not _survives(tree.get("extra")) else tree


def tree_of(data: Data) -> Data | None:
    """Returns the data with `extra` as an object, or None if it is not a connection's fields."""
    extra = data.get("extra") or {}
    try:
        extra = json.loads(extra.strip() or "{}") if isinstance(extra, str) else extra
        json.dumps(extra, allow_nan=False)
    except (ValueError, RecursionError):
        return None
    if not isinstance(extra, dict) or not set(data) <= set(FIELDS):
        return None
    return {name: value for name, value in {**data, "extra": extra}.items() if value != {}}


def edited(stored: Data, before: Data, after: Data) -> Data:
    """Makes the changes between `before` and `after` in `stored`. All three come from `tree_of`."""
    result = _merge(stored, before, after)
    return result if _survives(result.get("extra")) else {**result, "extra": json.dumps(result["extra"])}


def _merge(stored: Data, before: Data, after: Data) -> Data:
    result = dict(stored)
    for key in {**before, **after}:
        old, new = before.get(key), after.get(key)
        if key in before and key in after and _is_same(old, new):
            continue
        # Airflow's forms add the keys that were left empty.
        if old in EMPTY and new in EMPTY and stored.get(key) not in EMPTY:
            continue
        if isinstance(stored.get(key), dict) and all(one is None or isinstance(one, dict) for one in (old, new)):
            result[key] = _merge(stored[key], old or {}, new or {})
            if result[key] or new is not None:
                continue
        if key in after:
            result[key] = new
        else:
            result.pop(key, None)
    return result


def changed_fields(before: Data | None, after: Data) -> dict[str, Any]:
    """Returns the new values by field name, as in `core/store/changed-fields.ts`. Empty fields count as absent."""
    old, new = ({name: value for name, value in _flatten(one) if value not in EMPTY} for one in (before or {}, after))
    return {name: new.get(name) for name in {**new, **old} if not _is_same(old.get(name), new.get(name))}


def _flatten(data: Data) -> Iterator[tuple[str, Any]]:
    for name, value in (tree_of(data) or data).items():
        if name == "extra" and isinstance(value, dict):
            yield from (("extra." + re.sub(r"[\\.]", r"\\\g<0>", key), one) for key, one in value.items())
        else:
            yield name, value


def leaves(value: Any) -> list[Any]:
    if isinstance(value, dict):
        return [leaf for one in value.values() for leaf in leaves(one)]
    return [value]


def is_distinctive(name: str, value: Any) -> bool:
    """Whether it is no coincidence if this value is found elsewhere. Hosts, logins and short variables do repeat."""
    return name == "password" or name.startswith("extra.") or (name == "value" and len(str(value)) >= 8)


def is_equal(one: Data | None, other: Data | None) -> bool:
    """Empty fields count as absent."""
    return _is_same(*(data and _filled(tree_of(data) or data) for data in (one, other)))


def _filled(data: Data) -> Data:
    return {name: value for name, value in data.items() if name not in FIELDS or value not in EMPTY}


def _is_same(one: Any, other: Any) -> bool:
    """Unlike `==`, this tells 1, 1.0 and true apart."""
    return json.dumps(one, sort_keys=True) == json.dumps(other, sort_keys=True)


def _survives(value: Any) -> bool:
    """Whether JavaScript keeps every number. If not, `extra` is stored as a string: see `airflow/exact-numbers.ts`."""
    if isinstance(value, (dict, list)):
        return all(map(_survives, value.values() if isinstance(value, dict) else value))
    if isinstance(value, float):
        return math.isfinite(value) and re.search("[.e]", number(value)) is not None
    return type(value) is not int or (abs(value) < 10**21 and number(value) == str(value))
