"""
Reads entries with the provider's login, and tells an absent entry from a Vault that does not answer.

Invariant: an error's text never quotes a response or a credential.
"""

from __future__ import annotations

import copy
import os
import re
from typing import Any, Callable, TypeVar
from urllib.parse import quote

import hvac
import requests
from hvac import exceptions

from . import lockout
from .hang_up import HUNG_UP, is_hang_up
from .retry import PasswordRejected, Unavailable, timeout

T = TypeVar("T")

# Airflow 3 builds many backends in one process. A forked process must not use its parent's connection.
_logins: dict[str, Any] = {}
os.register_at_fork(after_in_child=_logins.clear)


class Denied(Exception):
    """Vault accepts the login, but refuses the request."""


class Client:
    """Takes the place of a backend's `vault_client`."""

    def __init__(self, original: Any) -> None:
        self._original = original
        self._key = repr(vars(original))
        self._vault = "Vault at " + re.sub("//.*@", "//", original.url or "its default address")

    def __getattr__(self, name: str) -> Any:
        return getattr(super().__getattribute__("_original"), name)

    def get_secret(self, secret_path: str, secret_version: int | None = None) -> Any:
        return self.call(lambda vault: self._read(vault, secret_path, secret_version), f"the read of {secret_path}")

    def call(self, send: Callable[[Any], T], what: str) -> T:
        """Passes a logged-in hvac client to `send`. Raises Denied or Unavailable."""
        try:
            try:
                return send(_logins.get(self._key) or self._log_in())
            except exceptions.Forbidden:
                pass  # The token may have expired.
            vault = self._log_in()
            try:
                return send(vault)
            except exceptions.Forbidden as error:
                # With a given token, or through `plenum agent`, no login request has shown a rejection.
                if self.auth_type == "token" and ("cannot log in" in str(error) or not vault.is_authenticated()):
                    raise Unavailable(f"{self._vault} rejected Airflow's login") from None
                raise Denied(f"{self._vault} denied {what}") from None
        except (OSError, exceptions.VaultError) as error:
            raise Unavailable(f"{self._vault} {_describe(error)}") from None

    def outage(self) -> str | None:
        """Returns why Vault cannot answer, or None. Sends no credential, so it cannot lock a role."""
        # Only the root namespace has this path.
        vault = hvac.Client(url=self.url, **{**self._hvac_kwargs(), "token": "", "namespace": None})
        try:
            answer = vault.adapter.get("/v1/sys/health", raise_exception=False)
        except OSError as error:
            return f"{self._vault} {_describe(error)}"
        finally:
            vault.adapter.close()
        # hvac returns the JSON of a 200. A standby answers 429 or 473, and a proxy that hides this path 403 or 404.
        status = getattr(answer, "status_code", 200)
        return f"{self._vault} is sealed or unavailable ({status})" if status >= 500 else None

    def _hvac_kwargs(self) -> dict[str, Any]:
        # The provider's own session would multiply the timeout by its retries.
        session = requests.Session()
        session.verify = self.kwargs.get("verify", True)
        return {"timeout": timeout(), "session": session, **self.kwargs}

    def _log_in(self) -> Any:
        _logins.pop(self._key, None)
        fresh = copy.copy(self._original)
        fresh.kwargs = self._hvac_kwargs()
        try:
            vault = lockout.unless_rejected(self.secret_id, lambda: fresh.client) if self.secret_id else fresh.client
        except lockout.AlreadyRejected as advice:
            raise Unavailable(f"{self._vault} rejected Airflow's login: {advice}") from None
        except (exceptions.InvalidRequest, exceptions.Unauthorized, exceptions.Forbidden):
            rejected = PasswordRejected if self.password else Unavailable
            raise rejected(f"{self._vault} rejected Airflow's login") from None
        except (KeyError, TypeError):
            raise Unavailable(f"{self._vault} {NOT_VAULT}") from None
        _logins[self._key] = vault
        return vault

    def _read(self, vault: Any, secret_path: str, version: int | None) -> Any:
        mount, path = (self.mount_point, secret_path) if self.mount_point else secret_path.split("/", 1)
        is_versioned = self.kv_engine_version != 1
        url = quote(f"/v1/{mount}/data/{path}" if is_versioned else f"/v1/{mount}/{path}")
        # The login is shared by callers that wait for different times.
        options = {"params": {"version": version} if version else {}, "timeout": self.kwargs.get("timeout", timeout())}
        try:
            data = vault.adapter.get(url, **options)["data"]
            return data["data"] if is_versioned else data
        except exceptions.InvalidPath as error:
            if is_absent(error):
                return None
            raise
        except (exceptions.InvalidRequest, exceptions.Forbidden):
            # No entry can have such an ID, which may be an empty conn_id.
            if re.search(r"/$|/\.\.?(/|$)", path) or not path.isprintable():
                return None
            raise
        except (KeyError, TypeError):
            raise Unavailable(f"{self._vault} {NOT_VAULT}") from None


def is_absent(error: Any) -> bool:
    """A load balancer without servers answers 404 too, and so does a Vault without the mount."""
    return error.errors == [] or re.search(r'"errors":\s*\[\]|"deletion_time"', str(error)) is not None


NOT_VAULT = "did not answer: the response came from another server"
CAUSES = (
    (exceptions.VaultDown, "is sealed or unavailable (503)"),
    (exceptions.InvalidPath, "lacks the mount, or another server answered (404)"),
    (exceptions.RateLimitExceeded, "is limiting the rate of requests (429)"),
    (requests.exceptions.SSLError, "failed the TLS handshake"),
    (requests.exceptions.ProxyError, "is unreachable through the proxy"),
    (requests.Timeout, "timed out"),
    (requests.ConnectionError, "is unreachable"),
)


def _describe(error: Exception) -> str:
    if is_hang_up(error):
        return HUNG_UP
    return next((text for kind, text in CAUSES if isinstance(error, kind)), f"cannot be read ({type(error).__name__})")
