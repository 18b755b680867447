"""Parses the JSON records that Plenum keeps in Vault. Anyone who may change an entry can write them. Pure."""

from __future__ import annotations

import json
from typing import Any, Mapping

Record = Mapping[str, Any]


def parse_record(source: object) -> Record:
    try:
        return record(json.loads(source)) if isinstance(source, str) else {}
    except (ValueError, RecursionError):
        return {}


def record(value: object) -> Record:
    return value if isinstance(value, dict) else {}


def items(value: object) -> list[Any]:
    return value if isinstance(value, list) else []


def number(value: object) -> int:
    return value if type(value) is int else 0
