"""Reads the backend's own settings, also while Airflow is still loading its configuration."""

from __future__ import annotations

import json
import os
import shlex
import sys
from configparser import ConfigParser
from functools import lru_cache
from pathlib import Path
from typing import Any

# A chart's pods have the package as a zip file, and its lists in a folder of their own.
POD_ZIP, POD_FOLDER = "/opt/plenum.zip", "/var/run/plenum"
IS_IN_POD = POD_ZIP in sys.path


def setting(section: str, key: str) -> str:
    """Avoids `conf.get`, which loads every provider to find the default of an option that is not set."""
    conf = vars(sys.modules["airflow.configuration"]).get("conf")
    value = os.environ.get(f"AIRFLOW__{section}__{key}".upper())
    if value is None and isinstance(conf, ConfigParser) and ConfigParser.has_option(conf, section, key):
        value = ConfigParser.get(conf, section, key)
    return os.path.expanduser(os.path.expandvars(value or ""))


def list_beside(module: str, name: str) -> Path:
    """The path of a list that Plenum generated for the module in the file `module`."""
    return Path(POD_FOLDER, name) if IS_IN_POD else Path(module).with_name(name)


def backend_list(name: str) -> str:
    """
    Returns the JSON of one of the backend's lists, or an empty string. A copy of the package has it as a file, which is
    read each time so that a change needs no restart. The wheel has it as a setting.
    """
    try:
        return list_beside(__file__, f"{name}.json").read_text(encoding="utf-8")
    except FileNotFoundError:
        return setting("plenum", name)


def is_health_check() -> bool:
    """Whether this process must pass while Vault is down: a liveness probe, or the image's wait for the database."""
    words = sys.argv[1:]
    is_ping = "celery" in sys.argv[0] and {"inspect", "ping"} <= set(words)
    return is_ping or words[:2] in (["jobs", "check"], ["db", "check"])


def read_kwargs(path: str) -> dict[str, Any] | None:
    """Returns None for a missing or partial file, as when the folder is being copied."""
    try:
        with open(path, "rb") as file:
            kwargs = json.load(file)
    except (OSError, ValueError):
        return None
    return kwargs if isinstance(kwargs, dict) and "url" in kwargs else None


@lru_cache(maxsize=None)
def _file_in(command: str) -> str | None:
    words = shlex.split(command)
    return os.path.abspath(words[-1]) if words and os.path.isfile(words[-1]) else None


def credential_folder() -> str | None:
    """The folder of the backend's kwargs file."""
    path = _file_in(setting("secrets", "backend_kwargs_cmd"))
    return path and os.path.dirname(path)


def plugin_folder() -> str:
    """The folder with plugin.json and the plugin's logins. If the kwargs are inline, it is the one with this package."""
    if IS_IN_POD:
        return POD_FOLDER
    # The probe's copy of this module has no file.
    return credential_folder() or os.path.dirname(sys.modules["plenum_airflow"].__path__[0])


def plugin_settings() -> dict[str, Any]:
    """A compose file names no environment, so the plugin's settings are in the folder that its containers mount."""
    try:
        with open(os.path.join(plugin_folder(), "plugin.json"), "rb") as file:
            return dict(json.load(file))
    except FileNotFoundError:
        return {}


def writer_kwargs_file() -> str:
    """Only the API server has this file. Under Compose, /run/plenum-writer is a mount of its own."""
    beside = os.path.join(plugin_folder(), "writer_login.json")
    return beside if os.path.exists(beside) else f"{plugin_folder()}-writer/backend_kwargs.json"


class KwargsFile:
    """The file that `backend_kwargs_cmd` printed for a backend. `path` is None if the kwargs came from elsewhere."""

    def __init__(self, given: dict[str, Any]) -> None:
        self.path: str | None = None
        for section, key in (("workers", "secrets_backend_kwargs"), ("secrets", "backend_kwargs")):
            path = _file_in(setting(section, key + "_cmd"))
            found = read_kwargs(path) if path else None
            if found and all(found.get(name) == given.get(name) for name in ("url", "auth_type", "role_id")):
                self.path = path
                # Airflow adds the variables ..._BACKEND_KWARG__NAME. The secret ID may have changed since the command.
                self.overrides = {name: value for name, value in given.items() if (name, value) not in found.items()}
                if "secret_id" in found:
                    self.overrides.pop("secret_id", None)
                return

    def read(self) -> dict[str, Any] | None:
        found = read_kwargs(self.path) if self.path else None
        return found and {**found, **self.overrides}
