"""Stands for a long-running Airflow process. It runs each command on standard input, and prints one answer for it."""

import os
import subprocess
import sys

import requests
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
    backend, send, sent = ensure_secrets_loaded()[0], requests.Session.send, []
    requests.Session.send = lambda *given, **more: sent.append(given) or send(*given, **more)
    hosts = {backend.get_connection("__plenum_alert__pager").host for _ in range(2)}
    requests.Session.send = send
    return f"{' '.join(hosts)} after {len(sent)} request"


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
