"""Asks Vault as the role `airflow-page`, which sees the IDs and metadata of all entries, but no value."""

from __future__ import annotations

import os
from typing import Any, Mapping

from airflow.configuration import ensure_secrets_loaded

from .client import Denied
from .config import plugin_folder, plugin_settings, read_kwargs
from .retry import Unavailable
from .spellings import other_spelling
from .writer.decide import is_path
from .writer.vault import Vault

SHARED = "shared"


def open_viewer(view: Mapping[str, Any], kind: str) -> Vault:
    # A pod that logs in with its service account needs no credential.
    kwargs = view.get("vault") or read_kwargs(os.path.join(plugin_folder(), "page_login.json"))
    if kwargs is None:
        raise Unavailable("Airflow has no login for the role airflow-page")
    return Vault({**kwargs, **view["folders"]}, view["hub"], kind)


def team_prefixes(view: Mapping[str, Any]) -> list[str]:
    """Returns what may come before an entry's ID in its path."""
    return [f"{team}/" for team in view["teams"]] if view["isApart"] else [""]


def has_team_entry(kind: str, name: str) -> bool:
    """Whether an isolated team has this ID. Always false in a team's own process. Raises Unavailable."""
    view = plugin_settings().get("view")
    if not view or not view["isApart"] or not is_path(name):
        return False
    # The pods of all teams share one plugin.json.
    shared = f"{view['folders']['connections_path']}/{SHARED}"
    if getattr(ensure_secrets_loaded()[0], "connections_path", None) not in (shared, [shared], (shared,)):
        return False
    vault, names = open_viewer(view, kind), [one for one in (name, other_spelling(kind, name)) if one]
    try:
        return any(vault.describe(team + one).data is not None for team in team_prefixes(view) for one in names)
    except Denied as error:
        raise Unavailable(str(error)) from None
