"""The settings that `plenum up` and `plenum airflow config` write for the page. Pure."""

from __future__ import annotations

import json
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

Kind = Literal["connection", "variable"]
KINDS: tuple[Kind, ...] = ("connection", "variable")

BACKENDS = ("airflow.providers.hashicorp.secrets.vault.VaultBackend", "plenum_airflow.backend.VaultBackend")
LOGIN_FILE = "page_login.json"
WAIT_COMMAND = ["python3", "-IS", "/run/plenum/wait_for_vault.py"]
CONNECTION_KEYS = ("url", "namespace", "verify", "cert", "proxies")


class PageError(Exception):
    """An error that is shown to users. Its message must not contain text from a file or a response."""

    def __init__(self, message: str, *, keeps_list: bool = False) -> None:
        super().__init__(message)
        self.keeps_list = keeps_list


@dataclass(frozen=True)
class Layout:
    hub: str
    teams: str
    mount: str
    folders: Mapping[Kind, str]


@dataclass(frozen=True)
class Settings(Layout):
    environment: str
    renamed: Mapping[str, str]
    """Maps a project's name in Vault to its project name, where the two differ."""
    vault: Mapping[str, Any] = field(repr=False)
    """Vault connection and login settings, keyed like the secrets backend's keyword arguments."""
    backend_folders: Mapping[Kind, tuple[str, ...]]
    """The folders of the hub's mount that this process's secrets backend reads."""


def parse_settings(page: str, backend: str, backend_kwargs: str, backend_kwargs_cmd: str) -> Settings:
    try:
        own, kwargs = json.loads(page), json.loads(backend_kwargs or "{}")
        if own["format"] != 1:
            raise PageError("The settings are for a newer plugin. Install the plugin from the same Plenum release.")
        reads_mount = backend in BACKENDS and kwargs.get("mount_point") == own["mount"]
        return Settings(
            hub=own["hub"],
            environment=own["environment"],
            teams=own["teams"],
            mount=own["mount"],
            folders={kind: own[f"{kind}s"] for kind in KINDS},
            renamed=own.get("renamed", {}),
            vault=own.get("vault") or _next_to_backend(kwargs, backend_kwargs_cmd),
            backend_folders={kind: _paths(kwargs.get(f"{kind}s_path")) if reads_mount else () for kind in KINDS},
        )
    except (ValueError, KeyError, TypeError, AttributeError):
        raise PageError("Invalid Plenum settings. Replace them with the output of `plenum airflow config`.") from None


def file_behind_wait(command: str) -> Path | None:
    """Returns the kwargs file if the command waits for Vault before it prints that file."""
    words = command.split()
    return Path(words[-1]) if words[:-1] == WAIT_COMMAND else None


def _next_to_backend(kwargs: Mapping[str, Any], command: str) -> dict[str, Any]:
    """Reuses the backend's address and certificates, but never its credentials, which can read secret values."""
    words = shlex.split(command)
    if words[:-1] not in (["cat"], ["/bin/cat"], WAIT_COMMAND) or "url" not in kwargs:
        raise PageError("Airflow lacks Plenum's [secrets] settings. `plenum airflow config` prints them.")
    return {
        **{key: kwargs[key] for key in CONNECTION_KEYS if key in kwargs},
        "auth_type": "approle",
        "login_file": str(Path(words[-1]).with_name(LOGIN_FILE)),
    }


def _paths(paths: str | list[str] | None) -> tuple[str, ...]:
    return (paths,) if isinstance(paths, str) else tuple(paths or ())
