"""The page's Vault client. Like the secrets backend, it uses `requests`, so the same CAs and proxies apply."""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote

import requests

from plenum_airflow.hang_up import HUNG_UP, is_hang_up
from plenum_airflow.page.settings import PageError

REQUEST_SECONDS = 5
TOTAL_SECONDS = 30
# Vault locks an AppRole after five failed logins, and resets the count after 15 minutes without a failure.
REFUSAL_SECONDS = 16 * 60

REFUSED = "Vault rejected the login of the page's role. Run `plenum verify`, then `plenum up` to issue new credentials."

_refused_at: dict[bytes, float] = {}


class DeniedError(PageError):
    def __init__(self) -> None:
        super().__init__("Vault denied the page's role a request. `plenum verify` checks its policy.")


class Vault:
    """A Vault client that is used for a single refresh."""

    def __init__(self, options: Mapping[str, Any], session: Any) -> None:
        self._options = options
        self._session = session
        self._headers = {"X-Vault-Request": "true"}
        if options.get("namespace"):
            self._headers["X-Vault-Namespace"] = options["namespace"]
        self._deadline = time.monotonic() + TOTAL_SECONDS

    def log_in(self) -> None:
        kind, body = self._options["auth_type"], self._login_body()
        digest = hashlib.sha256(json.dumps(body).encode()).digest()
        if time.monotonic() - _refused_at.get(digest, -REFUSAL_SECONDS) < REFUSAL_SECONDS:
            raise PageError(REFUSED)
        response = self._send("POST", f"auth/{self._options.get('auth_mount_point', kind)}/login", json=body)
        if response.status_code in (400, 401, 403):
            if kind == "approle":
                _refused_at[digest] = time.monotonic()
            raise PageError(REFUSED)
        self._headers["X-Vault-Token"] = _body(response)["auth"]["client_token"]

    def get(self, path: str, *, listing: bool = False) -> dict[str, Any] | None:
        """Returns the response's `data`, or None if the path is not found or this Vault does not support the API."""
        response = self._send("GET", path, params={"list": "true"} if listing else None)
        if response.status_code == 403:
            raise DeniedError
        return None if response.status_code == 404 else dict(_body(response)["data"])

    def _login_body(self) -> dict[str, str]:
        options = self._options
        kind = options["auth_type"]
        file = options[{"approle": "login_file", "kubernetes": "kubernetes_jwt_path", "jwt": "jwt_token_path"}[kind]]
        try:
            text = Path(file).read_text(encoding="utf-8")
            if kind != "approle":
                return {"role": options[f"{kind}_role"], "jwt": text.strip()}
            login = json.loads(text)
            return {"role_id": login["role_id"], "secret_id": login["secret_id"]}
        except (OSError, ValueError, KeyError):
            hint = " Run `plenum up`, and give the API server that file." if kind == "approle" else ""
            raise PageError(f"The API server cannot read the page's credentials in {file}.{hint}") from None

    def _send(self, method: str, path: str, **more: Any) -> Any:
        if time.monotonic() > self._deadline:
            raise _unavailable(f"listing took more than {TOTAL_SECONDS} seconds")
        try:
            return self._session.request(
                method,
                f"{self._options['url']}/v1/{quote(path)}",
                headers=self._headers,
                verify=self._options.get("verify"),
                proxies=dict(self._options.get("proxies", {})),
                cert=self._options.get("cert"),
                timeout=REQUEST_SECONDS,
                # Following a redirect would send the token to an address that is not in the settings.
                allow_redirects=False,
                **more,
            )
        except requests.exceptions.SSLError as error:
            raise _unavailable(f"it {HUNG_UP}" if is_hang_up(error) else "the TLS handshake failed") from None
        except requests.exceptions.Timeout:
            raise _unavailable(f"no response within {REQUEST_SECONDS} seconds") from None
        except OSError:
            raise _unavailable("the connection failed") from None


def _body(response: Any) -> Any:
    if response.status_code != 200:
        is_sealed = response.status_code == 503 and "sealed" in response.text
        raise _unavailable("it is sealed" if is_sealed else f"HTTP status {response.status_code}")
    try:
        return response.json()
    except ValueError:
        raise _unavailable("the response is not JSON") from None


def _unavailable(why: str) -> PageError:
    return PageError(f"Vault is unavailable: {why}.", keeps_list=True)
