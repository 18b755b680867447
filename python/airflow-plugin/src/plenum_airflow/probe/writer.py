"""Reports what Airflow's pages show, whether their saves reach Vault, and whether tasks have the login for that."""

from __future__ import annotations

import os
import sys
from importlib import import_module, metadata
from typing import Any

from ..config import credential_folder, plugin_settings, writer_kwargs_file
from .env_vars import MOUNTED_FOLDER
from .settings import component_processes
from .vault import VaultWatch, failure_of

RUN_DAGS = {"scheduler", "worker", "triggerer", "dag-processor", "standalone"}


def writer_state(component: str, watch: VaultWatch) -> dict[str, Any] | None:
    """Returns None if the workload has nothing to do with the pages."""
    if "plenum_airflow" not in sys.modules:
        return None
    settings = plugin_settings()
    writer, has_login = settings.get("writer"), os.access(writer_kwargs_file(), os.R_OK)
    is_container = credential_folder() == MOUNTED_FOLDER
    if writer and "vault" in writer:
        # Every pod has these kwargs. Vault decides by the service account.
        has_login = component == "api-server"
    runs_dags = component != "api-server" or (is_container and any(component_processes(RUN_DAGS)))
    if has_login and runs_dags and not (writer or {}).get("isOwnStore"):
        return {"state": "exposed"}
    # The lookups have reported a failure already.
    if component not in ("api-server", "all") or watch.failed_login or watch.unreachable:
        return None
    has_plugin = any(any(metadata.distributions(name=name)) for name in ("plenum_plugin", "plenum-airflow"))
    if not (has_plugin and "command" in settings):
        return {"state": "off", "pages": "files"}
    found: dict[str, Any] = {"state": "off" if not writer else "on" if has_login else "no-login"}
    try:
        if found["state"] == "on":
            # The first reads of a save.
            import_module("plenum_airflow.writer.save").open_vault(writer).revoked_values()
    except Exception as error:
        return {"state": "failed", "failure": failure_of(error)}
    return {**found, "pages": _pages(settings)}


def _pages(settings: dict[str, Any]) -> str:
    """Returns `vault` if Airflow's pages show Vault's entries, and otherwise what prevents that."""
    router = import_module("plenum_airflow.view.install").load_router()
    if isinstance(router, str):
        return router
    if "view" not in settings:
        return "no-role"
    try:
        vault = import_module("plenum_airflow.viewer").open_viewer(settings["view"], "variable")
        vault.send("get", "metadata", f"{vault.folder}/plenum-view-check", params={"list": "true"})
    except Exception:  # The pages show the reason.
        return "login"
    return "vault"
