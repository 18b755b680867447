"""Writes a stored connection as the URL that other programs expect. src/vault/connection-url.ts does the same. Pure."""

from __future__ import annotations

import json
import re
from typing import Any
from urllib.parse import quote

WHOLE_URL = "whole URL"


def connection_url(data: dict[str, Any]) -> str | None:
    whole, kind = _text(data.get("conn_uri")) or _text(data.get("uri")), _text(data.get("conn_type"))
    if whole or not kind:
        return whole or None
    login, password, port, schema = (_text(data.get(name)) for name in ("login", "password", "port", "schema"))
    # An HTTP connection has its scheme in `host` or `schema`, and its headers in `extra`.
    is_http = kind in ("http", "https")
    own, host, rest = re.findall(r"(?as)^(?:([\w+.-]+)://)?(/.*|[^/]*)(.*)$", _text(data.get("host")))[0]
    scheme = own or ((schema or kind) if is_http else "postgresql" if kind == "postgres" else kind.replace("_", "-"))
    user = _quote(login) + (password and ":" + _quote(password))
    place = _quote(host) if host.startswith("/") else f"[{host}]" if re.match(r"[^\[]*:.*:", host) else host
    path = rest or ("" if is_http or not schema else "/" + _quote(schema))
    options = {} if is_http else _record(_text(data.get("extra")))
    query = "&".join(sorted(f"{_quote(key)}={_quote(value)}" for key, value in options.items()))
    return f"{scheme}://{user and user + '@'}{place}{port and ':' + port}{path}{query and '?' + query}"


def _text(value: Any) -> str:
    if value is None or isinstance(value, str):
        return value or ""
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def _quote(value: Any) -> str:
    return quote(_text(value), safe="", errors="replace")


def _record(text: str) -> dict[str, Any]:
    try:
        parsed = json.loads(text)
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}
