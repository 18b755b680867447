"""
Copies Airflow's routes for connections and variables, and puts the view around each endpoint.

Invariant: a copy has all of the route's dependencies and parameters. So Airflow's permissions, audit log and validation
come before any request to Vault.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

from airflow.api_fastapi.core_api.routes.public import authenticated_router, public_router
from airflow.api_fastapi.core_api.routes.public.connections import connections_router
from airflow.api_fastapi.core_api.routes.public.variables import variables_router
from airflow.api_fastapi.core_api.security import GetUserDep
from airflow.models.log import Log
from fastapi import APIRouter
from sqlalchemy import event

from ..config import plugin_settings
from ..writer.request import current_request
from .call import CONNECTIONS, VARIABLES, Call, Kind
from .change import change
from .masks import masked_log
from .read import get_one, get_page, test_stored

Handler = Callable[[Call], Any]

# By the name of Airflow's endpoint. The text starts each refusal.
HANDLERS: dict[str, tuple[Kind, Handler, str]] = {
    "test_connection": (CONNECTIONS, test_stored, "Not tested"),
    **{
        name.format(kind.name): (kind, handler, outcome)
        for kind in (CONNECTIONS, VARIABLES)
        for name, handler, outcome in (
            ("get_{}s", get_page, "Not listed"),
            ("get_{}", get_one, "Not read"),
            ("post_{}", change, "Not saved"),
            ("patch_{}", change, "Not saved"),
            ("delete_{}", change, "Not deleted"),
            ("bulk_{}s", change, "Not changed"),
        )
    },
}


def build_router() -> APIRouter:
    routes = [*connections_router.routes, *variables_router.routes]
    endpoints = {route.name for route in routes if not inspect.iscoroutinefunction(route.endpoint)}
    if missing := HANDLERS.keys() - endpoints:
        raise LookupError(f"unknown endpoints: {', '.join(sorted(missing))}")
    router = APIRouter(
        prefix=public_router.prefix, dependencies=authenticated_router.dependencies, include_in_schema=False
    )
    # The other routes are copied too, because their order matters.
    for route in routes:
        router.add_api_route(
            route.path,
            _wrap(route.endpoint, *HANDLERS[route.name]) if route.name in HANDLERS else route.endpoint,
            methods=route.methods,
            dependencies=route.dependencies,
            status_code=route.status_code,
            response_model=route.response_model,
        )
    return router


def _wrap(endpoint: Callable[..., Any], kind: Kind, handler: Handler, outcome: str) -> Callable[..., Any]:
    @functools.wraps(endpoint)
    def answer(plenum_user: Any, **arguments: Any) -> Any:
        request, settings = current_request.get(), plugin_settings()
        if request is None:
            raise RuntimeError("Plenum's middleware did not see this request")
        # Airflow lets every user send a bulk request that names nothing.
        is_empty = "request" in arguments and not any(action.entities for action in arguments["request"].actions)
        if is_empty or "view" not in settings:
            return endpoint(**arguments)
        with request.refusing(outcome):
            return handler(Call(kind, settings, plenum_user, endpoint, arguments))

    signature = inspect.signature(endpoint, eval_str=True)
    user = inspect.Parameter("plenum_user", inspect.Parameter.KEYWORD_ONLY, annotation=GetUserDep)
    answer.__signature__ = signature.replace(parameters=[*signature.parameters.values(), user])  # type: ignore[attr-defined]
    return answer


@event.listens_for(Log, "before_insert")  # type: ignore[untyped-decorator]
def _mask_log(_mapper: Any, _connection: Any, target: Any) -> None:
    """Airflow logs a host and a login as they were typed, and either may be a secret."""
    if target.event in HANDLERS and "view" in plugin_settings():
        target.extra = masked_log(target.extra)
