"""Reports whether a connection that is saved in this container can reach Vault, and whether tasks have that login."""

from __future__ import annotations

import os
from importlib import import_module, metadata
from typing import Any

from ..config import POD_FOLDER, credential_folder, plugin_settings, writer_kwargs_file
from .env_vars import MOUNTED_FOLDER
from .settings import component_processes
from .vault import VaultWatch, failure_of

RUN_DAGS = {"scheduler", "worker", "triggerer", "dag-processor", "standalone"}


def writer_state(component: str, watch: VaultWatch) -> dict[str, Any] | None:
    """Returns None if the workload has nothing to do with saving."""
    is_on, has_login = "writer" in plugin_settings(), os.path.exists(writer_kwargs_file())
    is_container, is_pod = credential_folder() == MOUNTED_FOLDER, credential_folder() == POD_FOLDER
    if "vault" in plugin_settings().get("writer", {}):
        # Every pod has these kwargs. Vault decides by the service account.
        has_login = component == "api-server"
    if has_login and (component != "api-server" or (is_container and any(component_processes(RUN_DAGS)))):
        return {"state": "exposed"}
    if component not in ("api-server", "all") or not (is_on or is_container or is_pod):
        return None
    if not (is_on and has_login):
        return {"state": "no-login" if is_on else "off"}
    if not any(metadata.distributions(name="plenum_plugin")):
        return {"state": "off"}
    # The lookups have reported this already.
    if watch.failed_login or watch.unreachable:
        return None
    try:
        # The first reads of a save, by the workload's own copy of the writer.
        import_module("plenum_airflow.writer.save").open_vault(plugin_settings()["writer"]).revoked_values()
        pages = _pages()
    except Exception as error:
        return {"state": "failed", "failure": failure_of(error)}
    return {"state": "on", "pages": pages}


def _pages() -> str:
    """Returns `vault` if Airflow's pages show Vault's entries, and otherwise what prevents that."""
    settings = plugin_settings()["writer"]
    if "view" not in settings:
        return "files"
    router = import_module("plenum_airflow.view.install").load_router()
    if isinstance(router, str):
        return router
    call = import_module("plenum_airflow.view.call")
    return "vault" if call.open_view(settings, call.CONNECTIONS) else "policy"
