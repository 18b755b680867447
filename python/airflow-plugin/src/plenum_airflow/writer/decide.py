"""Decides what a saved or deleted row does to its entry. Pure."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from shlex import quote
from typing import Any, Mapping

from ..fingerprint import digest
from .fields import Data, changed_fields, edited, tree_of


class Refusal(Exception):
    """The reason is shown to the user, so it must not contain a value."""

    def __init__(self, reason: str, status: int = 409) -> None:
        super().__init__(reason)
        self.status = status


@dataclass(frozen=True)
class Change:
    """A row before and after the request. None means that it does not exist."""

    id: str
    before: Data | None = field(repr=False)
    after: Data | None = field(repr=False)
    has_typed_password: bool = False
    """Whether a person entered the password of `after`, even if the row had it already."""


@dataclass(frozen=True)
class Entry:
    version: int
    marks: Mapping[str, str]
    data: Data | None = field(repr=False)
    """None if the entry is absent, deleted or revoked."""
    is_revoked: bool = False
    versions: Mapping[str, Any] = field(default_factory=dict)


def is_valid_id(text: str) -> bool:
    return re.fullmatch(r"[A-Za-z0-9_.-]{1,200}", text) is not None and text not in (".", "..")


def require_valid_id(text: str) -> None:
    if not is_valid_id(text):
        raise Refusal('A connection ID in Vault has up to 200 letters, digits, "_", "." and "-".', 400)


def require_no_team(row: Mapping[str, Any]) -> None:
    if row.get("team_name") or row.get("team_id"):
        raise Refusal("Every team's tasks could read this connection in Vault. Remove its team, or use team isolation.")


def is_path(key: str) -> bool:
    """Whether Vault can have a variable with this key. A request for any other key could leave the folder."""
    return key.isprintable() and all(part not in ("", ".", "..") for part in key.split("/"))


def row_digest(key: str, conn_id: str, data: Data) -> str:
    return digest(key, [f"connection:{conn_id}", data])


def is_of_hub(entry: Entry, hub: str) -> bool:
    return (entry.marks.get("managed-by"), entry.marks.get("hub")) == ("plenum", hub)


def is_recorded(change: Change, entry: Entry, key: str) -> bool:
    """Whether the row is as it was when it last reached Vault."""
    return change.before is not None and entry.marks.get("sync-digest") == row_digest(key, change.id, change.before)


def data_after(change: Change, entry: Entry, hub: str, key: str) -> Data | None:
    """Returns what the entry must contain, or None if it must not exist."""
    name, before, after = change.id, change.before, change.after
    if after is None:
        # Deleting a row always succeeds. The entry goes with it only if that row created it.
        is_own = is_of_hub(entry, hub) and entry.marks.get("source") == "sync" and not _is_unfinished(entry)
        is_same = entry.data is None or is_recorded(change, entry, key) or not changed_fields(before, entry.data)
        return None if is_own and is_same else entry.data
    require_writable("connection", name, entry, hub)
    new = tree_of(after)
    if new is None:
        raise Refusal(f"The extra field of {name} must be a JSON object.", 400)
    # Airflow 2's REST API stores the masks of its own response if a client sends them back.
    if masked := [one for one, value in changed_fields(before, after).items() if '"***"' in json.dumps(value)]:
        raise Refusal(f"The {masked[0]} of {name} has Airflow's mask (***) in place of a value. Send the value.", 400)
    if entry.data is None:
        if before is None or entry.version == 0:
            return after
        raise Refusal(f"{name} was deleted in Vault. Run `plenum restore {name} {entry.version}`, or delete this row.")
    if before is None:
        raise Refusal(
            f"Vault already has {name}. Change it with `plenum edit {name}`. To replace it from here, run "
            f"`plenum remove {name}`, save again, and run `plenum declare {name}`."
        )
    stored = tree_of(entry.data)
    if stored is None:
        raise Refusal(f"Vault does not store {name} as separate fields. Change it with `plenum edit {name}`.")
    # The user may have typed a value that only the row still has.
    if not changed_fields(before, after) and (others := changed_fields(entry.data, after)):
        raise Refusal(
            f"This changes nothing in the row, but Vault has other values for {', '.join(sorted(others)[:5])}. "
            f"To replace them, run `plenum edit {name}`."
        )
    if change.has_typed_password and after["password"] == before.get("password") != stored.get("password"):
        raise Refusal(
            f"Vault has another password for {name}. Leave the field as it is to keep that one, or run "
            f"`plenum set {name} password`."
        )
    return edited(stored, tree_of(before) or {one: before[one] for one in before if one != "extra"}, new)


def require_writable(kind: str, name: str, entry: Entry, hub: str) -> None:
    marks = entry.marks
    if entry.is_revoked:
        raise Refusal(f"{name} is revoked. Run `plenum revoke` to see what is left to do.")
    if marks.get("managed-by") == "plenum" and not is_of_hub(entry, hub):
        raise Refusal(f"{name} belongs to another hub in this Vault. Change it there.")
    if _is_unfinished(entry):
        raise Refusal(f"A Plenum command has not finished with {name}. Run `plenum plan` to see which.")
    if "plenum-version" in marks and "source" not in marks:
        command = f"plenum edit {quote(name)}" if entry.data is not None else f"plenum add {kind} {quote(name)}"
        raise Refusal(f"{name} was written from plenum.yaml. Change it there, or run `{command}`.")


def _is_unfinished(entry: Entry) -> bool:
    """While a command copies an entry's history, the newest version may be an old value."""
    marks = entry.marks
    if "plenum-copy-of" in marks or "plenum-renaming-to" in marks or "plenum-recovering" in marks:
        return True
    is_copying = "plenum-history-open" in marks or "plenum-import-versions" in marks
    is_promoting = "open" in marks.get("plenum-promoted", "").split()[4:5]
    return (is_copying or is_promoting) and marks.get("plenum-version") != str(entry.version)
