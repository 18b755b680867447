"""Decides what a change to the row that stands for an entry does to Vault. Pure. Each function may raise Refusal."""

from __future__ import annotations

import json
import re
from collections.abc import Container, Mapping
from shlex import quote
from typing import Any

from ..records import parse_record
from ..writer.decide import Entry, Refusal, is_of_hub, require_no_team, require_valid_id, require_writable
from ..writer.fields import Data, changed_fields, data_of, edited, is_distinctive, is_equal, leaves, tree_of
from ..writer.marks import MAX_VALUE_BYTES, Marks, ownership
from ..writer.save import Step
from .masks import MASK

SOURCE = "airflow"
NUMBER = re.compile(r"-?(?:0|[1-9][0-9]{0,14})(?:\.[0-9]{1,14})?")


def created(name: str, entry: Entry | None, row: Data, settings: Mapping[str, Any]) -> Step:
    """A new connection, or a row that was edited and moves to Vault."""
    require_valid_id(name)
    require_no_team(row)
    entry, data = entry or Entry(0, {}, None), data_of(row)
    require_writable("connection", name, entry, settings["hub"])
    _require_no_mask(name, {}, data)
    return Step(
        name, entry, data, {**ownership(name, entry, settings["projects"]), **without_row(entry), "source": SOURCE}
    )


def without_row(entry: Entry) -> Marks:
    """Removes the marks that tie an entry to a row."""
    return {key: None for key in entry.marks if key.startswith("sync-") or key == "plenum-version"}


def edited_connection(name: str, entry: Entry, before: Data, after: Data, hub: str) -> Step:
    require_writable("connection", name, entry, hub)
    stored, old, new = (tree_of(one) for one in (entry.data or {}, data_of(before), data_of(after)))
    if stored is None:
        raise Refusal(f"Vault does not store {name} as separate fields. Change it with `plenum edit {name}`.")
    if old is None or new is None:
        raise Refusal(f"The extra field of {name} must be a JSON object.", 400)
    data = edited(stored, old, _with_numbers(stored, new))
    _require_no_mask(name, stored, data)
    return Step(name, entry, data)


def _with_numbers(stored: Data, new: Data) -> Data:
    """The form takes a masked number for text, and sends its replacement as text."""
    numbers = {
        key: json.loads(text)
        for key, text in new.get("extra", {}).items()
        if type(stored.get("extra", {}).get(key)) in (int, float) and isinstance(text, str) and NUMBER.fullmatch(text)
    }
    return {**new, "extra": {**new["extra"], **numbers}} if numbers else new


def edited_variable(name: str, entry: Entry, before: Data, after: Data, hub: str) -> Step:
    require_writable("variable", name, entry, hub)
    stored, description = entry.data or {}, after["description"] or None
    data = stored if after["val"] == MASK else {**stored, "value": after["val"]}
    _require_no_mask(name, stored, data)
    if description == before["description"]:
        return Step(name, entry, data)
    if description and not (description.isprintable() and len(description.encode()) <= MAX_VALUE_BYTES):
        raise Refusal(f"A description in Vault is one line of up to {MAX_VALUE_BYTES} bytes.", 400)
    return Step(name, entry, data, {"description": description})


def deleted(kind: str, name: str, entry: Entry, hub: str) -> Step:
    if not entry.is_revoked and not (is_of_hub(entry, hub) and entry.marks.get("source") in (SOURCE, "sync")):
        raise Refusal(f"{name} was put into Vault outside Airflow. Run `plenum remove {quote(name)}`.")
    require_writable(kind, name, entry, hub)
    return Step(name, entry, None)


def is_changed(kind: str, before: Data, after: Data) -> bool:
    if kind == "connection":
        return not is_equal(data_of(before), data_of(after))
    return (after["val"], after["description"] or None) != (MASK, before["description"])


def versions_from_outside(entry: Entry) -> list[int]:
    """Returns the recent versions that replaced another one, and were not saved in Airflow."""

    def is_from_airflow(version: int) -> bool:
        record = parse_record(entry.marks.get(f"plenum-change-{version % 10}"))
        return (record.get("version"), record.get("via")) == (version, "airflow")

    recent = range(entry.version, max(1, entry.version - 10), -1)
    return [version for version in recent if str(version - 1) in entry.versions and not is_from_airflow(version)]


def require_not_back(step: Step, version: int, replaced: Data, typed: Container[str]) -> None:
    """
    A form sends all of `extra`, and a script may send every field, as they were before `version`. `replaced` has the
    values that it replaced, and `typed` the fields that the request says were edited.
    """
    for field, value in changed_fields(step.entry.data, step.data or {}).items():
        is_meant = field != "password" and (field in typed or (field == "value" and not is_distinctive(field, value)))
        if not is_meant and field in replaced and replaced[field] == value:
            raise Refusal(
                f"This would undo a change to the {field} of {step.id}, which was made outside Airflow (version "
                f"{version}). Reload the page and try again. To go back on purpose, run `plenum edit {quote(step.id)}`."
            )


def _require_no_mask(name: str, stored: Data, data: Data) -> None:
    kept = leaves(tree_of(stored) or stored)
    for field, value in changed_fields(stored, data).items():
        if field != "description" and any(MASK in str(leaf) and leaf not in kept for leaf in leaves(value)):
            raise Refusal(f"The {field} of {name} has Airflow's mask ({MASK}) in it. Enter the whole value.", 400)
