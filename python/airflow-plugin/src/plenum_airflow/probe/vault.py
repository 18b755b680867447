"""Watches the provider's requests to Vault. The provider logs in again for each lookup after a failure, so five
lookups would lock the role out, and 200 would wait for 200 timeouts.
"""

from __future__ import annotations

import calendar
import re
import time
import traceback
from collections.abc import Callable
from email.utils import mktime_tz, parsedate_tz
from typing import Any
from urllib.parse import unquote, urlsplit

from .answer import say

# Marks the probe's requests in the audit log.
PROBE = "plenum_monitor"
UNREACHABLE = {
    "ProxyError": "proxy",
    # A load balancer closes the connection if every node is sealed or down.
    "SSLEOFError": "sealed",
    "SSLZeroReturnError": "sealed",
    "SSLError": "tls",
    "gaierror": "dns",
    "ConnectionRefusedError": "refused",
    "Timeout": "timeout",
    "ReadTimeoutError": "timeout",
    "ConnectionError": "unreachable",
    "VaultDown": "sealed",
    "BadGateway": "unreachable",
}


def cause_of(error: BaseException, is_login: bool = False) -> str:
    names: set[str] = set()
    link: BaseException | None = error
    while link is not None:
        names.update(one.__name__ for one in type(link).__mro__)
        link = link.__context__
    # Plenum's backend and the agent report an earlier rejection without a new login.
    if "AlreadyRejected" in names or ("Forbidden" in names and "cannot log in" in str(error)):
        return "login"
    known = next((cause for name, cause in UNREACHABLE.items() if name in names), None)
    if known:
        return known
    callers = {frame.name for frame in traceback.extract_tb(error.__traceback__)}
    if isinstance(error, OSError) and "RequestException" not in names and callers & {"get_secret", "cert_verify"}:
        return "file"
    if (is_login and "RateLimitExceeded" not in names) or "Vault Authentication Error" in str(error):
        return "login"
    return "denied" if "Forbidden" in names else "error"


def address_of(url: str) -> str:
    parts = urlsplit(url)
    return parts.scheme + "://" + parts.netloc.rpartition("@")[2] + parts.path.rstrip("/")


def clock_lead(date: str | None, sent: float, received: float) -> float:
    """Returns how far a server's clock is ahead of ours, as far as its Date header proves that in whole seconds."""
    parsed = parsedate_tz(date)
    if parsed is None:
        return 0
    return min(max(0, mktime_tz(parsed) - received), mktime_tz(parsed) + 1 - sent)


class VaultWatch:
    def __init__(self) -> None:
        self.failed_login: Exception | None = None
        self.unreachable: dict[str, Exception] = {}
        self.token_checks: dict[tuple[str, str], Any] = {}
        self.logged_in: set[str] = set()
        self.first_read: dict[str, str] | None = None
        self.reads: list[dict[str, str]] = []
        self.first_response: Any = None
        self.clock_lead = 0.0

    def install(self) -> None:
        try:
            from hvac.adapters import RawAdapter
        except ImportError:
            return  # Without hvac, nothing here reads from Vault.
        send = RawAdapter.request
        RawAdapter.request = lambda adapter, method, url, **options: self.request(send, adapter, method, url, options)

    def request(self, send: Callable[..., Any], adapter: Any, method: str, url: str, options: dict[str, Any]) -> Any:
        address = address_of(adapter.base_uri)
        is_login = re.match("/*v1/auth/.+/login(/|$)", url) is not None
        # Providers up to 4.7 check their token before every read.
        token = (address, adapter.token) if url.endswith("v1/auth/token/lookup-self") else None
        if token in self.token_checks:
            return self.token_checks[token]
        earlier = self.unreachable.get(address) or (is_login and self.failed_login)
        if earlier:
            raise earlier.with_traceback(None)
        if is_login:
            options["json"] = {**(options.get("json") or {}), PROBE: ""}
        # An agent needs no login, and rejects unknown parameters.
        elif address in self.logged_in:
            options["params"] = {**(options.get("params") or {}), PROBE: ""}
        # The provider tries four times, which would outlast the probe with hvac's default of 30 seconds.
        if adapter._kwargs.get("timeout") == 30:
            options["timeout"] = (6, 30 if is_login else 12)
        sent = time.time()
        try:
            response = send(adapter, method, url, **options)
        except Exception as error:
            cause = cause_of(error, is_login)
            failure = {"cause": cause, "error": type(error).__name__, "address": address}
            if cause == "denied":
                failure["folder"] = unquote(url).partition("v1/")[2].rpartition("/")[0]
            vars(error)["plenum_failure"] = failure
            if cause in UNREACHABLE.values():
                self.unreachable[address] = error
            elif is_login and cause != "file":
                self.failed_login = error
                say(kind="failed-login")
            raise
        if is_login:
            self.logged_in.add(address)
        elif token:
            self.token_checks[token] = response
        else:
            whole = (adapter.namespace or "") + "/" + unquote(url).partition("v1/")[2]
            path = "/".join(filter(None, whole.split("/")))
            self.reads.append({"address": address, "path": path})
            # Building a connection may go on to read the Fernet key.
            if self.first_read is None:
                self.first_read, self.first_response = self.reads[-1], response
                self.clock_lead = clock_lead(response.headers.get("Date"), sent, time.time())
        return response

    def is_written_after(self, moment: float) -> bool:
        """Whether the version that `first_read` got is newer than this Unix time on our clock."""
        moment += self.clock_lead
        written = self.first_response.json()["data"].get("metadata", {}).get("created_time")
        # KV version 1 has no dates.
        return bool(written) and calendar.timegm(time.strptime(written[:19], "%Y-%m-%dT%H:%M:%S")) > moment


def failure_of(error: BaseException | None) -> dict[str, str] | None:
    """Describes an error without its message, which may quote a value."""
    if error is None:
        return None
    # Plenum's backend wraps the error that tells the cause.
    while error.__context__ and type(error).__module__.startswith("plenum_airflow."):
        error = error.__context__
    link: BaseException | None = error
    while link is not None and not hasattr(link, "plenum_failure"):
        link = link.__context__
    return getattr(link, "plenum_failure", None) or {"cause": cause_of(error), "error": type(error).__name__}
