"""Stands for a long-running Airflow process. It runs each command on standard input, and prints one answer for it."""

import os
import socket
import subprocess
import sys

from airflow.configuration import ensure_secrets_loaded
from airflow.models import Connection


def as_task():
    try:
        return Connection.get_connection_from_secrets("pager").host
    except Exception as error:
        return type(error).__name__


def as_alert():
    """The backend goes by the names on the call stack."""
    scope = {"__name__": "airflow.models.taskinstance", "as_task": as_task}
    exec("def handle_failure(): return as_task()", scope)  # noqa: S102
    return scope["handle_failure"]()


def for_worker():
    """As the API server. A name server may be slow, so it tries Vault once for all of a task's requests."""
    backend, resolve, names = ensure_secrets_loaded()[0], socket.getaddrinfo, []

    def fail(*given):
        names.append(given)
        raise socket.gaierror(socket.EAI_AGAIN, "no answer")

    socket.getaddrinfo = fail
    hosts = {backend.get_connection("__plenum_alert__pager").host for _ in range(2)}
    socket.getaddrinfo = resolve
    return f"{' '.join(hosts)} after {len(names)} lookups of names"


def in_child():
    output = subprocess.check_output([sys.executable, __file__], input="as_alert\n", text=True)
    return output.rpartition("answer ")[2].strip()


def after_fork():
    sys.modules["plenum_airflow.alert_copies"]._state["next"] = 0  # The pause has passed.
    if (child := os.fork()) == 0:
        os._exit(0)
    os.waitpid(child, 0)
    return "forked"


def environment():
    return "leaked" if any("right" in value for value in os.environ.values()) else "clean"


for line in sys.stdin:
    print("answer", globals()[line.strip()](), flush=True)
