"""
Decides what Airflow's users see of an entry. Pure.

Invariant: a value is shown only if both its field and its form are those of a setting. Airflow masks by name alone.
"""

from __future__ import annotations

import json
import re
from collections.abc import Container
from typing import Any

from ..records import number, parse_record
from ..timestamps import unix_ms
from ..writer.decide import Entry
from ..writer.fields import EMPTY, Data, tree_of
from ..writer.marks import OMITTED, SERVER

MASK = "***"
REVOKED = "Revoked in Vault. Run plenum revoke to see what is left to do."
READ_ONLY = "In Vault, and read-only here."

# A token has a longer run of letters, or mixes cases and digits.
WORD = re.compile(r"(?:[A-Z]?[a-z]{1,15}|[A-Z]{1,15})?[0-9]{0,4}")


def shown_variable(key: str, entry: Entry, *, is_read_only: bool) -> Data:
    default = READ_ONLY if is_read_only else None
    description = REVOKED if entry.is_revoked else entry.marks.get("description") or default
    return {"key": key, "val": MASK, "description": description, "is_encrypted": True, "team_name": None}


def described_connection(conn_id: str, entry: Entry) -> Data:
    """From the summary in the metadata, which `hub/connection-summary.ts` defines. Any other field may be set."""
    summary, version = parse_record(entry.marks.get("plenum-change-connection")), entry.version
    written = (1, version, unix_ms(entry.versions[str(version)]["created_time"]))
    if tuple(map(summary.get, ("v", "version", "at"))) != written:
        summary = {"host": MASK}
    return {
        "conn_id": conn_id,
        "conn_type": str(summary.get("type") or "unknown"),
        "description": f"{READ_ONLY} Only its type, host and port are shown.",
        "host": str(summary.get("host") or "").replace(OMITTED, MASK) or None,
        **dict.fromkeys(("login", "schema", "password"), MASK),
        "port": number(summary.get("port")) or None,
        "extra": json.dumps({"hidden": MASK}),
        "team_name": None,
    }


def shown_connection(conn_id: str, data: Data, plain_keys: Container[str], *, is_revoked: bool) -> Data:
    port = str(data.get("port"))
    extra = (tree_of({"extra": data.get("extra")}) or {}).get("extra")
    masked = {key: _masked(one, re.sub("^extra__.+?__", "", key) in plain_keys) for key, one in (extra or {}).items()}
    return {
        "conn_id": conn_id,
        "conn_type": str(data.get("conn_type") or "generic"),
        "description": REVOKED if is_revoked else str(data.get("description") or "") or None,
        **{name: _masked_text(name, data.get(name)) for name in ("host", "login", "schema", "password")},
        "port": int(port) if re.fullmatch("[0-9]{1,5}", port) else None,
        "extra": json.dumps(masked) if masked else None,
        "team_name": None,
    }


def masked_log(text: str | None) -> str | None:
    """Masks the body of a request in Airflow's audit log."""

    def mask_fields(fields: Data) -> Data:
        secret = ("host", "login", "schema", "password", "value", "val")
        return {name: _masked_text(name, one) if name in secret else one for name, one in fields.items()}

    return text and json.dumps(json.loads(text, object_hook=mask_fields))


def _masked_text(name: str, value: Any) -> str | None:
    if value in EMPTY:
        return None
    text = str(value)
    if name == "host" and (server := SERVER.fullmatch(text)):
        return server[1] + (MASK if server[2] else "")
    return text if name in ("host", "login", "schema") and _is_words(text) else MASK


def _masked(value: Any, is_plain_key: bool) -> Any:
    if isinstance(value, dict):
        return {key: _masked(one, False) for key, one in value.items()}
    if isinstance(value, list):
        return [_masked(one, False) for one in value]
    if value in EMPTY or isinstance(value, bool):
        return value
    server = SERVER.fullmatch(str(value))
    is_setting = _is_words(str(value)) or (server is not None and "://" in server[1] and not server[2])
    return value if is_plain_key and is_setting else MASK


def _is_words(text: str) -> bool:
    return all(WORD.fullmatch(word) for word in re.split(r"[ _.@/-]", text))
