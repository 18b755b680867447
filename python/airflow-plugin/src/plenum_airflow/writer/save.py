"""
Writes the changes of one request to Vault.

Invariant: every change is checked before the first is written, and a save that fails afterwards is undone.
"""

from __future__ import annotations

import base64
import logging
from contextlib import suppress
from dataclasses import dataclass, field
from shlex import quote
from typing import Any, Mapping

from ..alert_copies import is_listed
from ..client import Denied
from ..config import read_kwargs, writer_kwargs_file
from ..fingerprint import digest
from ..retry import Unavailable
from .decide import Change, Entry, Refusal, data_after, is_of_hub, is_valid_id, require_valid_id
from .fields import Data, changed_fields, is_distinctive, is_equal, leaves
from .marks import Marks, change_record, ownership, summary_record, sync_record
from .vault import Conflict, Vault

log = logging.getLogger(__name__)


@dataclass
class Step:
    id: str
    entry: Entry
    data: Data | None = field(repr=False)
    marks: Marks = field(default_factory=dict)
    """Written with the value."""
    final_marks: Marks = field(default_factory=dict)
    """Written after the database's commit."""
    row: Change | None = None
    """The row that the entry follows."""
    written: tuple[int, int] | None = None
    """The version that was written or deleted, and the time."""


def open_vault(settings: Mapping[str, Any], kind: str = "connection") -> Vault:
    if settings.get("format") != 2:
        raise Refusal("Plenum was upgraded. Restart Airflow's API server.", 503)
    # A pod logs in with its service account, so its kwargs have no credential.
    kwargs = settings.get("vault") or read_kwargs(writer_kwargs_file())
    if kwargs is None:
        raise Refusal("The API server has no login for writing to Vault. Run `plenum verify` to see why.", 503)
    return Vault(kwargs, settings["hub"], kind)


class Save:
    """Its methods raise Refusal, Denied or Unavailable."""

    def __init__(self, settings: Mapping[str, Any], user: str | None, kind: str = "connection") -> None:
        self._settings, self._kind, self._vault = settings, kind, open_vault(settings, kind)
        self._author = {"via": "airflow", "role": settings["role"], **({"user": user} if user else {})}
        self._steps: list[Step] = []
        self._key = ""

    def plan_rows(self, changes: list[Change]) -> None:
        for change in changes:
            if change.after is not None:
                require_valid_id(change.id)
        self._key = self._vault.sync_key()
        steps = []
        for change in changes:
            if is_valid_id(change.id):
                entry = self._vault.read(change.id)
                data = data_after(change, entry, self._settings["hub"], self._key)
                step = Step(change.id, entry, data, row=change)
                if entry.data is None and data is not None:
                    step.marks = ownership(change.id, entry, self._settings["projects"])
                steps.append(step)
        self.plan(steps)

    def plan(self, steps: list[Step]) -> None:
        revoked = self._vault.revoked_values() if steps else []
        for step in steps:
            _require_not_revoked(self._kind, step, revoked)
            _require_no_copy(self._kind, step)
        self._steps = steps

    def write(self) -> None:
        """Call this before the rows are committed."""
        for step in self._steps:
            try:
                self._write(step)
            except (Conflict, Denied, Unavailable) as error:
                # A write without a response may have been executed.
                unsure = [step.id] if not step.written and isinstance(error, Unavailable) else []
                left = ", ".join([*self.undo(), *unsure])
                rest = left and f" Vault may have the change to {left}: check with `plenum history`."
                if isinstance(error, Conflict):
                    raise Refusal(f"{step.id} changed in Vault at the same time. Try again.{rest}") from None
                raise Refusal(f"{error}. Run `plenum status`.{rest}", 503) from None

    def finish(self) -> None:
        """Call this after the commit."""
        for step in self._steps:
            try:
                if marks := self._final_marks(step):
                    self._vault.mark(step.id, marks)
            except (Denied, Unavailable) as error:
                log.warning("Plenum saved %s, but could not record the change: %s", step.id, error)
        lists: dict[str, list[str]] = {}
        for step in self._steps:
            if step.written:
                project = step.marks.get("project") or step.entry.marks.get("project")
                lists.setdefault(self._settings["changeLists"].get(project, "_hub"), []).append(step.id)
        for name, ids in lists.items():
            # The next apply renews the index anyway.
            with suppress(Conflict, Denied, Unavailable):
                self._vault.note_changes(name, ids)

    def undo(self) -> list[str]:
        """Returns the IDs whose new state stays in Vault."""
        left = []
        for step in self._steps:
            if step.written is not None:
                try:
                    self._vault.write(step.id, step.entry.data, step.written[0])
                except (Conflict, Denied, Unavailable):
                    log.error("Plenum could not undo the change of %s in Vault", step.id)
                    left.append(step.id)
        self._steps = []
        return left

    def _write(self, step: Step) -> None:
        if not is_equal(step.entry.data, step.data):
            step.written = self._vault.write(step.id, step.data, step.entry.version)
        if step.marks:
            of_row = {"plenum-version": str(step.written[0])} if step.row and step.written else {}
            self._vault.mark(step.id, {**step.marks, **of_row})

    def _final_marks(self, step: Step) -> Marks:
        row, entry, data, marks = step.row, step.entry, step.data, dict(step.final_marks)
        version, at = step.written or (entry.version, None)
        if row and (row.after is not None or at is not None):
            marks.update(sync_record(row, entry, data, version, self._key))
        if at is None:
            return marks
        fields = None if data is None else list(changed_fields(entry.data, data))
        marks.update(change_record(version, at, self._author, fields))
        if data is not None and self._kind == "connection":
            marks.update(summary_record(version, at, data))
        # An import replaces a version that Plenum wrote, so that must not hold more than the row.
        if row and is_of_hub(entry, self._settings["hub"]) and is_equal(data, row.after):
            marks["plenum-version"] = str(version)
        return marks


def _require_no_copy(kind: str, step: Step) -> None:
    """Airflow's pages can show a refusal, but no advice after a save."""
    if is_listed(kind, step.id) and not is_equal(step.entry.data, step.data):
        raise Refusal(
            f"Airflow keeps {step.id} in memory for alerts, so a change needs a restart. "
            f"Run `plenum {_command_for(kind, step)}`, and then restart Airflow."
        )


def _command_for(kind: str, step: Step) -> str:
    entry = quote(f"{kind}:{step.id}")
    if step.data is None:
        return f"remove {entry}"
    if not step.entry.data:
        return f"add {kind} {quote(step.id)}"
    return f"set {entry}" if kind == "variable" else f"edit {entry}"


def _require_not_revoked(kind: str, step: Step, records: list[Data]) -> None:
    address = f"{kind}:{step.id}"
    changed = changed_fields(step.entry.data, step.data) if step.data else {}
    for record in records:
        key, entries = base64.b64decode(record["key"]).hex(), record["entries"]
        for name, value in changed.items():
            digests = {digest(key, leaf)[:32] for leaf in leaves(value)}
            anywhere = is_distinctive(name, value)
            if any(digests.intersection(had) for one, had in entries.items() if anywhere or one == address):
                raise Refusal(f"The {name} of {step.id} was revoked. Enter a new one.")
