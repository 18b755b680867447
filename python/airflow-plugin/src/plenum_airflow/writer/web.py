"""Marks the requests of Airflow 3's API server and Airflow 2's webserver, and shows a refusal in each."""

from __future__ import annotations

import json
from typing import Any

from ..view.install import install
from . import rows  # noqa: F401 - it listens to SQLAlchemy's events.
from .request import Request, current_request

# Airflow 3's UI repeats a request that gets a 5xx for most of a minute. For a deletion, it shows the reason only if the
# status has no name.
UNNAMED_STATUS = 455
FORMS = ("ConnectionModelView", "VariableModelView")
PLACEHOLDER = "RATHER_LONG_SENSITIVE_FIELD_PLACEHOLDER"


def _object_of(text: str | bytes) -> dict[str, Any]:
    """Airflow reports text that is not a JSON object."""
    try:
        found = json.loads(text)
    except (ValueError, RecursionError):
        return {}
    return found if isinstance(found, dict) else {}


class Middleware:
    def __init__(self, app: Any) -> None:
        self._app = app
        self._is_new = True

    async def __call__(self, scope: Any, receive: Any, send: Any) -> Any:
        from fastapi import HTTPException

        # A plugin gets Airflow's application only here, once it has all of its routes.
        if self._is_new:
            self._is_new = False
            install(scope["app"])
        if scope["type"] != "http":
            return await self._app(scope, receive, send)
        is_browser, method = b"referer" in dict(scope["headers"]), scope["method"]
        chunks = []

        def refuse(text: str, status: int) -> Any:
            is_lost = is_browser and (method == "DELETE" or status >= 500)
            return HTTPException(UNNAMED_STATUS if is_lost else status, text)

        async def receive_form() -> Any:
            message = await receive()
            chunks.append(message.get("body", b""))
            if not message.get("more_body"):
                request.typed_password = _object_of(b"".join(chunks)).get("password")
            return message

        request = Request(refuse)
        token = current_request.set(request)
        try:
            await self._app(scope, receive_form if is_browser and method == "PATCH" else receive, send)
        finally:
            current_request.reset(token)


class NotSaved(Exception):
    pass


def register(app: Any) -> None:
    """Extends Airflow 2's Flask application."""
    from flask import flash, jsonify, redirect, request, url_for

    def refuse(text: str, status: int) -> Exception:
        # The forms catch every error, and say only "Database Error".
        if request.blueprint in FORMS:
            flash(text, "error")
        return NotSaved(text, status)

    def respond(error: NotSaved) -> Any:
        text, status = error.args
        if request.blueprint in FORMS:
            return redirect(url_for(f"{request.blueprint}.list"))
        return jsonify(title="Not saved", detail=text, status=status, type="about:blank"), status

    def start() -> None:
        form = request.form if request.blueprint == "ConnectionModelView" else {}
        hidden = tuple(key for key, value in _object_of(form.get("extra", "")).items() if value == PLACEHOLDER)
        current_request.set(Request(refuse, typed_password=form.get("password"), hidden_keys=hidden))

    app.before_request(start)
    app.register_error_handler(NotSaved, respond)
