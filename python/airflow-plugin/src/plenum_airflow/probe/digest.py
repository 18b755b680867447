"""Computes a digest for each field of what a lookup found."""

from __future__ import annotations

import contextlib
import json
from typing import Any

from ..fingerprint import digest

CONNECTION_FIELDS = ("conn_type", "description", "host", "login", "password", "schema", "port", "extra")
# As in core/verify/digest.ts.
KEPT_IF_EMPTY = ("host", "login", "schema")


def digests_of(key: str, kind: str, found: Any, kept_if_empty: tuple[str, ...] = KEPT_IF_EMPTY) -> dict[str, str]:
    fields = {"value": found}
    if kind == "connection" and found is not None:
        fields = {name: getattr(found, name) for name in CONNECTION_FIELDS}
        # An extra that is not JSON is compared as it is.
        with contextlib.suppress(TypeError, ValueError):
            fields["extra"] = json.loads(found.extra, parse_constant=str)
    return {
        name: digest(key, value)
        for name, value in fields.items()
        if value not in (None, "", {}) or (value == "" and name in kept_if_empty)
    }
