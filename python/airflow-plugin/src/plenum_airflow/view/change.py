"""
Creates, edits, imports and deletes. Airflow's endpoint changes the rows that the page shows, in memory, and the
difference then goes to Vault or to the database.

Invariant: a request is refused as a whole, before its first write.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from airflow.models.variable import Variable
from cryptography.fernet import InvalidToken
from sqlalchemy.exc import IntegrityError

from ..row_events import decrypted
from ..spellings import other_spelling
from ..writer.decide import Change, Entry, Refusal, is_recorded
from ..writer.fields import FIELDS, Data, changed_fields, data_of, is_equal
from ..writer.save import Save, Step
from . import decide, read_only
from .call import VARIABLES, Call, is_in_vault
from .scratch import rows_of, scratch


@dataclass
class Plan:
    steps: list[Step] = field(default_factory=list)
    hidden_rows: list[str] = field(default_factory=list)
    """The deleted rows that an entry hides."""
    old_rows: list[str] = field(default_factory=list)
    """The other rows to delete."""
    rows: list[Data] = field(default_factory=list)
    """The rows to save, decrypted."""


def change(call: Call) -> Any:
    kind, table, ids = call.kind, call.kind.model.__table__, _named_ids(call)
    locking = table.select().where(table.c[kind.column].in_(ids)).with_for_update()
    rows = rows_of(kind, call.arguments["session"], locking)
    if rows and not call.may_write and call.endpoint.__name__.startswith("delete_"):
        return call.airflow()
    entries = call.read(ids, to_change=True)
    shown = {name: call.shown(name, entry) for name, entry in entries.items() if is_in_vault(entry)}
    if not shown and (kind is VARIABLES or not call.may_write):
        return call.airflow()
    copies = {**rows, **{name: {**row, "is_encrypted": False} for name, row in shown.items()}}
    if "post_body" in call.arguments and shown:
        copies = {}
    with scratch(kind, [{**row, "id": None} for row in copies.values()]) as session:
        before = rows_of(kind, session, table.select())
        try:
            answer = call.airflow(session=session)
            session.flush()
        except IntegrityError:
            raise Refusal(f"A {kind.name} with this ID exists already.") from None
        after = rows_of(kind, session, table.select())

    plan = Plan()
    for name in ids:
        if before.get(name) != after.get(name):
            new = decrypted(after[name]) if name in after else None
            if name in shown:
                _plan_entry(call, plan, name, entries[name], shown[name], new, rows.get(name))
            else:
                _plan_row(call, plan, name, entries.get(name), new)
    _execute(call, plan)
    if not isinstance(answer, kind.model):
        return answer
    (name,) = ids
    if not plan.steps:
        return shown.get(name) or decrypted(after[name])
    (step,) = plan.steps
    description = after[name]["description"] or ""
    return call.shown(name, Entry(0, {"description": description}, step.data))


def _named_ids(call: Call) -> list[str]:
    kind, arguments = call.kind, call.arguments
    if kind.parameter in arguments:
        return [arguments[kind.parameter]]
    if "post_body" in arguments:
        return [getattr(arguments["post_body"], kind.field)]
    entities = [one for action in arguments["request"].actions for one in action.entities]
    return list(dict.fromkeys(one if isinstance(one, str) else getattr(one, kind.field) for one in entities))


def _plan_row(call: Call, plan: Plan, name: str, entry: Entry | None, new: Data | None) -> None:
    if new is None:
        plan.old_rows.append(name)
        return
    other = other_spelling(call.kind.name, name)
    if other and is_in_vault(call.read([other]).get(other)):
        raise Refusal(f"Tasks get Vault's {other} for this ID. Edit that one instead.")
    if call.kind is VARIABLES or not call.may_write:
        plan.rows.append(new)
    else:
        plan.old_rows.append(name)
        plan.steps.append(decide.created(name, entry, new, call.settings["writer"]))


def _plan_entry(call: Call, plan: Plan, name: str, entry: Entry, old: Data, new: Data | None, row: Data | None) -> None:
    kind, hub = call.kind, call.view["hub"]
    if new is None:
        try:
            if not call.may_write:
                raise read_only.refusal(call, name, is_deletion=True)
            plan.steps.append(decide.deleted(kind.name, name, entry, hub))
        except Refusal:
            # A hidden row can always be deleted, even if its entry stays.
            if row is None:
                raise
        plan.hidden_rows += [name] if row else []
        return
    if not decide.is_changed(kind.name, old, new):
        return
    if not call.may_write or "post_body" in call.arguments:
        if read_only.is_stored(call, name, old, new):
            return
        if call.may_write:
            raise Refusal(f"Vault already has {name}. Edit it instead.")
        raise read_only.refusal(call, name, is_deletion=False)
    step = (decide.edited_variable if kind is VARIABLES else decide.edited_connection)(name, entry, old, new, hub)
    for version in decide.versions_from_outside(entry):
        older, newer = (call.writer.read_value(name, one).data for one in (version - 1, version))
        if older is not None and newer is not None:
            decide.require_not_back(
                step, version, changed_fields(newer, older), call.arguments.get("update_mask") or ()
            )
    plan.steps.append(step)
    if row and not is_equal(entry.data, step.data) and _is_copied(call, name, entry, row):
        # The row would keep the old secret. The new version's record tells an undo that the row is missing.
        step.final_marks = decide.without_row(entry)
        if entry.marks["source"] == "sync":
            step.marks["source"] = decide.SOURCE
        plan.old_rows.append(name)


def _is_copied(call: Call, name: str, entry: Entry, row: Data) -> bool:
    """Whether an import or an earlier save has put this row's values into Vault."""
    source = entry.marks.get("source")
    try:
        row = decrypted(row)
    except InvalidToken:
        return False
    data = {"value": row["val"]} if call.kind is VARIABLES else data_of(row)
    if source in ("import", "sync") and not changed_fields(data, entry.data or {}):
        return True
    return source == "sync" and is_recorded(Change(name, data, None), entry, call.writer.sync_key())


def _execute(call: Call, plan: Plan) -> None:
    kind, session, table = call.kind, call.arguments["session"], call.kind.model.__table__

    def delete_rows(ids: list[str]) -> None:
        session.execute(table.delete().where(table.c[kind.column].in_(ids)))

    save = Save(call.settings["writer"], call.user.get_name(), kind.name) if plan.steps else None
    if save:
        save.plan(plan.steps)
    if plan.hidden_rows:
        # Otherwise tasks would get such a row between the two deletions, or after a crash.
        delete_rows(plan.hidden_rows)
        session.commit()
    delete_rows(plan.old_rows)
    for row in plan.rows:
        if kind is VARIABLES:
            Variable.set(row["key"], row["val"], row["description"], session=session)
        else:
            delete_rows([row["conn_id"]])
            session.add(kind.model(**{name: row[name] for name in ("conn_id", *FIELDS)}))
    if save is None:
        session.commit()
        return
    save.write()
    try:
        session.commit()
    except BaseException:
        save.undo()
        raise
    save.finish()
