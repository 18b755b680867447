"""The plugin's entry point. Every Airflow process loads it, so only web servers import the view and the writer."""

from __future__ import annotations

from importlib import metadata
from importlib.util import find_spec
from typing import Any

from airflow import __version__ as airflow_version
from airflow.plugins_manager import AirflowPlugin

from plenum_airflow.config import plugin_settings

LINK = {"name": "Plenum", "href": plugin_settings().get("uiUrl", "http://127.0.0.1:8190/ui/")}


def middleware(app: Any) -> Any:
    from plenum_airflow.writer.web import Middleware

    return Middleware(app)


def register(state: Any) -> None:
    from plenum_airflow.writer import web

    web.register(state.app)


class PlenumPlugin(AirflowPlugin):  # type: ignore[misc]
    name = "plenum"

    if airflow_version.startswith("2."):
        from flask import Blueprint

        flask_blueprints = [Blueprint("plenum", __name__)]
        flask_blueprints[0].record_once(register)
    else:
        fastapi_root_middlewares = [{"name": "Plenum", "middleware": middleware}]

    if not airflow_version.startswith(("2.", "3.0.")):
        external_views = [{**LINK, "destination": "nav", "category": "admin"}]
    # Without the FAB provider, Airflow 3.0's API server does not start if a plugin has a menu item.
    elif airflow_version.startswith("2.") or find_spec("airflow.providers.fab"):
        appbuilder_menu_items = [{**LINK, "category": "Admin"}]


# The entry point of the copy in Airflow's credential folder. An installed wheel has its own, and Airflow reports a
# second one as an error.
COPIED = None if any(metadata.distributions(name="plenum-airflow")) else PlenumPlugin
