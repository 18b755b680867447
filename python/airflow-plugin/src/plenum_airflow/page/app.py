"""The page's routes. Airflow does not protect plugin routes, so every route requires this app's permission check."""

import asyncio
import json
import os
import pkgutil
import time
from collections import defaultdict
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import requests
from airflow.api_fastapi.app import get_auth_manager
from airflow.api_fastapi.auth.managers.models.resource_details import ConnectionDetails, VariableDetails
from airflow.api_fastapi.core_api.security import GetUserDep, requires_access_connection
from airflow.configuration import conf
from airflow.models import Connection, Variable
from airflow.utils.session import create_session
from fastapi import Depends, FastAPI, Response

from plenum_airflow.config import page_setting, plugin_settings
from plenum_airflow.page.cache import Cache, State
from plenum_airflow.page.listing import Listing, read_listing
from plenum_airflow.page.rows import reads_hub
from plenum_airflow.page.settings import KINDS, Kind, Settings, file_behind_wait, parse_settings
from plenum_airflow.page.vault import Vault
from plenum_airflow.plugin import ui_url

HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'self'",
    "X-Content-Type-Options": "nosniff",
}
FILES = {
    "/": ("page.html", "text/html"),
    "/page.css": ("page.css", "text/css"),
    "/page.js": ("page.js", "text/javascript"),
}
OTHER_BACKEND = "This Airflow's secrets backend does not read the hub's folders, so tasks may not get these entries."

Teams = Mapping[str, str | None]


@dataclass(frozen=True)
class Snapshot:
    settings: Settings
    listing: Listing
    database: Mapping[Kind, Teams]


def _backend_kwargs(command: str) -> str:
    """Avoids a command that waits for Vault, because the page must report an outage."""
    file = file_behind_wait(command)
    if file is None or "AIRFLOW__SECRETS__BACKEND_KWARGS" in os.environ:
        return str(conf.get("secrets", "backend_kwargs", fallback=""))
    return file.read_text(encoding="utf-8")


def _read_snapshot() -> Snapshot:
    backend, command = (conf.get("secrets", key, fallback="") for key in ("backend", "backend_kwargs_cmd"))
    settings = parse_settings(page_setting("page"), backend, _backend_kwargs(command), command)
    with requests.Session() as session:
        vault = Vault(settings.vault, session)
        vault.log_in()
        database: dict[Kind, Teams] = {
            "connection": _database_ids(Connection, Connection.conn_id),
            "variable": _database_ids(Variable, Variable.key),
        }
        return Snapshot(settings, read_listing(vault, settings, database), database)


def _database_ids(model: Any, column: Any) -> Teams:
    """Returns each ID with its Airflow team. Selects only columns, because loading a whole row would decrypt it."""
    team = [model.team_name] if hasattr(model, "team_name") else []
    with create_session() as session:
        return {row[0]: row[1] if team else None for row in session.query(column, *team)}


def _permitted(user: Any, kind: Kind, ids: set[str], teams: Teams) -> set[str]:
    manager = get_auth_manager()
    is_authorized = getattr(manager, f"is_authorized_{kind}")
    details = ConnectionDetails if kind == "connection" else VariableDetails
    if not is_authorized(method="GET", details=details(), user=user):
        return set()
    filter_ids = getattr(manager, f"filter_authorized_{kind}s", None)
    # Early Airflow 3.1 releases have no method for filtering IDs.
    if filter_ids is None:
        return {one for one in ids if is_authorized(method="GET", details=details(one), user=user)}
    by_team = defaultdict(set)
    for one in ids:
        by_team[teams.get(one)].add(one)
    key = "conn_ids" if kind == "connection" else "variable_keys"
    return {one for team, own in by_team.items() for one in filter_ids(**{key: own}, user=user, team_name=team)}


def _document(state: State[Snapshot], user: Any) -> dict[str, Any]:
    status = {
        "configured": True,
        "now": int(time.time() * 1000),
        "error": state.error,
        "refreshing": state.is_refreshing,
    }
    if state.value is None:
        return status
    settings, listing, database = state.value.settings, state.value.listing, state.value.database
    permitted = {
        kind: _permitted(user, kind, {row["id"] for row in listing.rows if row["kind"] == kind}, database[kind])
        for kind in KINDS
    }
    rows = [row for row in listing.rows if row["id"] in permitted[row["kind"]]]
    if state.error is not None:
        # While Vault is unavailable, Airflow falls back to the database, so no row can be reported as shadowed.
        rows = [{**row, "database": row["database"] and {"state": "unchecked", "teams": []}} for row in rows]
    return {
        **status,
        "hub": settings.hub,
        "environment": settings.environment,
        "uiUrl": ui_url(),
        "savesConnections": "writer" in plugin_settings(),
        "at": listing.at,
        "indexedAt": listing.indexed_at,
        "notices": listing.notices + ([] if all(reads_hub(settings, kind) for kind in KINDS) else [OTHER_BACKEND]),
        "rows": rows,
    }


_cache = Cache(_read_snapshot)
# An auth manager may send one request per ID. A separate pool keeps that from exhausting Airflow's own threads.
_filters = ThreadPoolExecutor(2, thread_name_prefix="plenum-filter")


async def entries(user: GetUserDep) -> Response:
    body = '{"configured": false}'
    if page_setting("page"):
        state = await _cache.get()
        body = await asyncio.wrap_future(_filters.submit(lambda: json.dumps(_document(state, user))))
    return Response(body, media_type="application/json", headers=HEADERS)


def _file_route(name: str, media_type: str) -> Any:
    content = pkgutil.get_data("plenum_airflow.page", f"static/{name}")

    async def route() -> Response:
        return Response(content, media_type=media_type, headers=HEADERS)

    return route


# Disable the OpenAPI routes, because they would bypass the permission check.
app = FastAPI(openapi_url=None, redirect_slashes=False, dependencies=[Depends(requires_access_connection("GET"))])
app.add_api_route("/entries", entries)
for path, file in FILES.items():
    app.add_api_route(path, _file_route(*file))
