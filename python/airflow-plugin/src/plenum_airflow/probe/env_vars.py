"""Reports the variables under `env_vars`: what this process got when Airflow loaded, and whether the running
components have the same.
"""

from __future__ import annotations

import glob
import json
import os
import sys
from typing import Any

from ..config import POD_ZIP
from .digest import digests_of
from .settings import component_processes, read_proc, start_times
from .vault import VaultWatch, failure_of

ENV_VARS_MODULE = "plenum_env_vars"
SKIP_VARIABLE = "PLENUM_SKIP_ENV_VARS"
MOUNTED_FOLDER = "/run/plenum"


def remove_env_files() -> None:
    if ENV_VARS_MODULE in sys.modules:
        sys.modules[ENV_VARS_MODULE].remove_files()


def read_stamps(name: str, processes: list[str] | None = None) -> list[dict[str, Any]]:
    stamps = []
    for link in (link for process in processes or component_processes() for link in glob.glob(process + "fd/*")):
        try:
            if os.readlink(link).startswith("/memfd:" + name):
                stamps.append(json.loads(read_proc(link)))
        except (OSError, ValueError):
            continue  # The descriptor was closed, or the process is still writing the stamp.
    return stamps


def stamps_of_running(module: Any) -> list[dict[str, Any]] | None:
    """Returns the stamps that this copy of the module left in running components, or None if Airflow is not running."""
    processes = list(component_processes())
    stamps = [stamp for stamp in read_stamps(ENV_VARS_MODULE) if stamp["module"] == module.__file__]
    # Outside a container, the components may belong to another Airflow.
    is_container = module.__file__.startswith((MOUNTED_FOLDER + "/", POD_ZIP + "/"))
    is_running = processes if is_container else any(start_times(["PYTHONPATH"]))
    return stamps if stamps or is_running else None


class EnvVars:
    def __init__(self, watch: VaultWatch) -> None:
        self.module: Any = sys.modules.get(ENV_VARS_MODULE)
        self.listed = {one["name"]: one for one in self.module.WANTED} if self.module else {}
        self.reads = {one["path"].partition("/data/")[2]: one for one in watch.reads}
        self.stamps = self.module and stamps_of_running(self.module)

    def in_running(self, name: str, value: str) -> str | None:
        if any(stamp["digests"].get(name) != self.module.digest(stamp["salt"], value) for stamp in self.stamps or []):
            return "old"
        return "unseen" if self.stamps == [] else None

    def look_up(self, key: str, name: str) -> dict[str, Any]:
        module = self.module
        listed = self.listed.get(name)
        value = listed and module.values.get(name)
        if listed and value is not None:
            return {
                "source": "vault",
                "digests": digests_of(key, "env", value),
                "read": self.reads.get(listed["path"]),
                "delivery": self.in_running(name, value),
            }
        is_skipped = {name, "*"} & set(os.environ.get(SKIP_VARIABLE, "").replace(",", " ").split())
        kept = "old" if any(name in stamp["digests"] for stamp in self.stamps or []) else None
        # Earlier releases of the module have no `denied`.
        denial = listed and getattr(module, "denied", {}).get(listed["path"])
        return {
            "source": "environment" if name in os.environ else "none",
            "digests": digests_of(key, "env", os.environ.get(name)),
            "failure": failure_of(denial or (module and module.failure)),
            "delivery": "skipped" if is_skipped else kept if listed else "unlisted" if module else "unloaded",
        }
