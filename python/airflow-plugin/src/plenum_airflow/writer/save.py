"""
Writes the changes of one database transaction to Vault.

Invariant: every change is checked before the first is written, and a save that fails afterwards is undone.
"""

from __future__ import annotations

import base64
import logging
from dataclasses import dataclass, field
from typing import Any, Mapping

from ..client import Denied
from ..config import read_kwargs, writer_kwargs_file
from ..fingerprint import digest
from ..retry import Unavailable
from .decide import Change, Entry, Refusal, data_after, is_of_hub, is_valid_id
from .fields import Data, changed_fields, is_equal, leaves
from .marks import change_record, ownership, summary_record, sync_record
from .vault import Conflict, Vault

log = logging.getLogger(__name__)


@dataclass
class Step:
    change: Change
    entry: Entry
    data: Data | None = field(repr=False)
    written: tuple[int, int] | None = None
    """The version that was written or deleted, and the time."""


def open_vault(settings: Mapping[str, Any]) -> Vault:
    if settings.get("format") != 1:
        raise Refusal("Plenum was upgraded. Restart Airflow's API server.", 503)
    # A pod logs in with its service account, so its kwargs have no credential.
    kwargs = settings.get("vault") or read_kwargs(writer_kwargs_file())
    if kwargs is None:
        raise Refusal("This container has no login for writing to Vault. Run `plenum verify` to see why.", 503)
    return Vault(kwargs, settings["hub"])


class Save:
    def __init__(self, settings: Mapping[str, Any], user: str | None) -> None:
        self._settings, self._vault = settings, open_vault(settings)
        self._author = {"via": "airflow", "role": settings["role"], **({"user": user} if user else {})}
        self._steps: list[Step] = []
        self._key = ""

    def write(self, changes: list[Change]) -> None:
        """Call this before the rows are committed. Raises Refusal."""
        step = None
        try:
            self._plan(changes)
            for step in self._steps:
                self._write(step)
        except (Conflict, Denied, Unavailable) as error:
            # A write without a response may have been executed.
            unsure = [step.change.id] if step and not step.written and isinstance(error, Unavailable) else []
            left = ", ".join([*self.undo(), *unsure])
            rest = left and f" Vault may have the change to {left}: check with `plenum history`."
            if step and isinstance(error, Conflict):
                raise Refusal(f"{step.change.id} changed in Vault at the same time. Try again.{rest}") from None
            raise Refusal(f"{error}. Run `plenum status`.{rest}", 503) from None

    def finish(self) -> None:
        """Call this after the commit. Any earlier, a running `plenum sync` would take the old row for an edit."""
        for step in self._steps:
            change, entry, data = step.change, step.entry, step.data
            version, at = step.written or (entry.version, None)
            if change.after is None and at is None:
                continue
            marks = sync_record(change, entry, data, version, self._key)
            if at is not None:
                fields = None if data is None else list(changed_fields(entry.data, data))
                marks.update(change_record(version, at, self._author, fields))
                if data is not None:
                    marks.update(summary_record(version, at, data))
                # An import replaces a version that Plenum wrote, so that must not hold more than the row.
                if is_of_hub(entry, self._settings["hub"]) and is_equal(data, change.after):
                    marks["plenum-version"] = str(version)
            try:
                self._vault.mark(change.id, marks)
            except (Denied, Unavailable) as error:
                log.warning("Plenum saved %s, but could not record the change: %s", change.id, error)

    def undo(self) -> list[str]:
        """Returns the IDs whose new state stays in Vault."""
        left = []
        for step in self._steps:
            if step.written is not None:
                try:
                    self._vault.write(step.change.id, step.entry.data, step.written[0])
                except (Conflict, Denied, Unavailable):
                    log.error("Plenum could not undo the change of %s in Vault", step.change.id)
                    left.append(step.change.id)
        self._steps = []
        return left

    def _plan(self, changes: list[Change]) -> None:
        for change in changes:
            if change.after is not None and not is_valid_id(change.id):
                raise Refusal('A connection ID in Vault has up to 200 letters, digits, "_", "." and "-".', 400)
        self._key, revoked = self._vault.sync_key(), self._vault.revoked_values()
        for change in changes:
            if is_valid_id(change.id):
                entry = self._vault.read(change.id)
                step = Step(change, entry, data_after(change, entry, self._settings["hub"], self._key))
                _require_not_revoked(step, revoked)
                self._steps.append(step)

    def _write(self, step: Step) -> None:
        if is_equal(step.entry.data, step.data):
            return
        conn_id, entry = step.change.id, step.entry
        step.written = self._vault.write(conn_id, step.data, entry.version)
        if entry.data is None:
            marks = ownership(conn_id, entry, self._settings["projects"])
            self._vault.mark(conn_id, {**marks, "plenum-version": str(step.written[0])})


def _require_not_revoked(step: Step, records: list[Data]) -> None:
    address = f"connection:{step.change.id}"
    changed = changed_fields(step.entry.data, step.data) if step.data else {}
    for record in records:
        key, entries = base64.b64decode(record["key"]).hex(), record["entries"]
        for name, value in changed.items():
            # Other entries may have the same host or login by chance.
            is_secret = name == "password" or name.startswith("extra.")
            digests = {digest(key, leaf)[:32] for leaf in leaves(value)}
            if any(digests.intersection(had) for one, had in entries.items() if is_secret or one == address):
                raise Refusal(f"The {name} of {step.change.id} was revoked. Enter a new one.")
