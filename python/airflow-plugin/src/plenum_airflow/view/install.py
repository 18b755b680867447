"""Adds the view to an API server that can have it. Any other keeps Airflow's routes, and the writer for rows."""

from __future__ import annotations

import logging
import re
from typing import Any

from airflow import __version__ as airflow_version
from airflow.configuration import conf

log = logging.getLogger(__name__)


def load_router() -> Any:
    """Returns the view's routes, or the name of what prevents them."""
    if tuple(map(int, re.findall(r"\d+", airflow_version)[:2])) < (3, 3):
        return "version"
    # Tasks then look in a folder for each of Airflow's teams.
    if conf.getboolean("core", "multi_team"):
        return "multi-team"
    try:
        from .routes import build_router

        return build_router()
    except Exception:
        log.exception("Plenum cannot show Vault's entries on the Connections and Variables pages of this Airflow")
        return "internals"


def install(app: Any) -> None:
    router = load_router()
    if not isinstance(router, str):
        # The first route that matches answers.
        routes, count = app.router.routes, len(app.router.routes)
        app.include_router(router)
        routes[:] = [*routes[count:], *routes[:count]]
