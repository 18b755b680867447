"""
Prints Airflow's backend kwargs once Vault accepts the login. Containers run it as `backend_kwargs_cmd`.
It needs Python 3.7 or later, and only the standard library. Plenum appends the call to `main`.

Invariant: it never gives up with an exit status. Airflow ignores a failed command and builds the backend without
kwargs, and with VAULT_TOKEN set, lookups then go on to the database. The program prints an invalid `auth_type`
instead, which makes the backend raise an error that quotes it.

Its logins cannot lock the role, because AppRole lockout is off on the Vault service. For any other Vault, the
order has no audit mark, and the program only reads the file.
"""

from __future__ import annotations

import http.client
import json
import os
import signal
import socket
import ssl
import sys
import time
from typing import Any, Callable
from urllib.parse import urlsplit

SHORT_WAIT, SILENT_WAIT, REPEAT_AFTER, TIMEOUT = 3, 60, 30, 10


class NotReady(Exception):
    """Its text is logged, so it never quotes the kwargs or a response."""


class Rejected(NotReady):
    pass


def read(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def log_in(kwargs: dict[str, Any], audit_mark: str) -> None:
    url, context = urlsplit(kwargs["url"]), ssl.create_default_context(cafile=kwargs["verify"])
    vault = "Vault at " + url.netloc
    body = {"role_id": kwargs["role_id"], "secret_id": kwargs["secret_id"], audit_mark: ""}
    try:
        connection = http.client.HTTPSConnection(url.hostname, url.port, timeout=TIMEOUT, context=context)
        connection.request("POST", f"/v1/auth/{kwargs.get('auth_mount_point', 'approle')}/login", json.dumps(body))
        response = connection.getresponse()
        response.read()
        connection.close()
    except ssl.SSLCertVerificationError:
        raise NotReady(f"{vault} has an invalid certificate") from None
    except (OSError, ValueError, http.client.HTTPException) as error:
        cause = "unknown host" if isinstance(error, socket.gaierror) else type(error).__name__
        raise NotReady(f"{vault} is unreachable ({cause})") from None
    if response.status in (400, 401, 403):
        raise Rejected(f"{vault} rejected Airflow's login")
    if response.status != 200:
        raise NotReady(f"{vault} is sealed or not ready ({response.status})")


def wait(path: str, order: dict[str, str], keeps_waiting: Callable[[str, float], bool]) -> str:
    """Reads the files for each attempt, because Plenum may replace the CA or the secret ID."""
    start, rejected, retry_at = time.monotonic(), None, 0.0
    while True:
        try:
            text = read(path)
            if "auditMark" not in order:
                return text
            if text != rejected or time.monotonic() > retry_at:
                log_in(json.loads(text), order["auditMark"])
                return text
        except NotReady as error:
            why = f"{error}. {order['advice']}"
            if isinstance(error, Rejected):
                rejected, retry_at = text, time.monotonic() + REPEAT_AFTER
        except Exception as error:
            why = f"the files in {os.path.dirname(path)} are missing or damaged ({type(error).__name__})"
            why += f". {order['advice']}, then restart this container"
        if not keeps_waiting(why, time.monotonic() - start):
            raise NotReady(why)
        time.sleep(1)


def log(text: str) -> bool:
    """Airflow captures our stderr. The session leader's is the container's log, or the terminal of docker exec."""
    try:
        with open(os.open(f"/proc/{os.getsid(0)}/fd/2", os.O_WRONLY | os.O_APPEND | os.O_NONBLOCK), "w") as file:
            file.write(f"plenum: {text}\n")
        return True
    except OSError:
        return False  # It belongs to another user, or is a socket.


def is_under_main_process() -> bool:
    """False in a health check or docker exec, whose session leader has no parent in the container, or was killed."""
    pid = os.getsid(0)
    try:
        while pid > 1:
            pid = int(read(f"/proc/{pid}/stat").rpartition(")")[2].split()[1])
    except OSError:
        return False
    return pid == 1


def interrupt(*_: object) -> None:
    raise KeyboardInterrupt("interrupted while waiting for Vault")


def kwargs_for_airflow(path: str, order: dict[str, str]) -> str:
    parent, said, said_at, is_logged = os.getppid(), "", 0.0, False

    def keeps_waiting(why: str, seconds: float) -> bool:
        nonlocal said, said_at, is_logged
        if why != said or seconds > said_at + REPEAT_AFTER:
            said, said_at, is_logged = why, seconds, log("Airflow is waiting: " + why)
        if os.getppid() != parent or not is_under_main_process():
            return seconds < SHORT_WAIT
        # Without a log, only Airflow's error can tell the cause.
        return is_logged or seconds < SILENT_WAIT

    try:
        for name in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(name, interrupt)
        text = wait(path, order, keeps_waiting)
    except (NotReady, KeyboardInterrupt) as error:
        return json.dumps({"auth_type": f"(plenum: {error})"})
    if said:
        log("Vault is ready")
    return text


def main(order: dict[str, str]) -> None:
    # A compose file that `plenum upgrade` has not rewritten yet runs this as a service, whose output Docker logs.
    if sys.argv[1] == "--check":
        return
    path = sys.argv[-1]
    if os.environ.get("PLENUM_NO_WAIT") == "1" or (os.environ.get("PLENUM_HAS_BACKEND") and os.path.isfile(path)):
        sys.stdout.write(read(path))
    else:
        sys.stdout.write(kwargs_for_airflow(path, order))
