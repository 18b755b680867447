"""Lets a save of an entry that may not be changed here succeed if Vault has its values, and refuses any other."""

from __future__ import annotations

from shlex import quote

from airflow.configuration import ensure_secrets_loaded

from ..guard import VaultLookupError
from ..writer.decide import Refusal
from ..writer.fields import FIELDS, Data, changed_fields, data_of
from .call import VARIABLES, Call
from .masks import MASK


def is_stored(call: Call, name: str, shown: Data, new: Data) -> bool:
    """Asks with the tasks' login. That cannot read a revoked entry or an isolated team's, so those count as different."""
    try:
        found = getattr(ensure_secrets_loaded()[0], f"get_{call.kind.name}")(name)
    except VaultLookupError:
        return False
    if found is None:
        return False
    has_no_description = new["description"] in (None, "", shown["description"])
    if call.kind is VARIABLES:
        return has_no_description and new["val"] in (MASK, str(found))

    def differing(one: Data) -> set[str]:
        return {field.partition(".")[0] for field in changed_fields(data_of(one), data_of(new))}

    # A field that is sent back as it was shown keeps its value.
    typed = differing(shown) if "post_body" not in call.arguments else set(FIELDS)
    wrong = typed & differing({field: getattr(found, field) for field in FIELDS})
    return not wrong - ({"description"} if has_no_description else set())


def refusal(call: Call, name: str, *, is_deletion: bool) -> Refusal:
    entry = quote(f"{call.kind.name}:{name}")
    verb = "remove" if is_deletion else "set" if call.kind is VARIABLES else "edit"
    advice = f"Run `plenum {verb} {entry}`, or use Plenum's web UI (Admin > Plenum)."
    if call.kind is VARIABLES and not is_deletion:
        advice += f" To let Airflow write it instead, run `plenum remove {entry} --to-database`."
    return Refusal(f"Tasks get {name} from Vault, which is read-only here. {advice}")
