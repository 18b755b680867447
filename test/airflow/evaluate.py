"""Stays up like a worker. Evaluates each line of its input, and answers with a line `answer JSON`."""

import json
import os
import sys

del sys.path[0]

import airflow
import requests
from airflow.configuration import conf  # noqa: F401

if airflow.__version__.startswith("2."):
    from airflow.models import Connection, Variable

    connection = Connection.get_connection_from_secrets
else:
    from airflow.sdk import Connection, Variable  # noqa: F401

    connection = Connection.get

sent, send = [], requests.Session.send
requests.Session.send = lambda self, request, **more: sent.append(request.path_url) or send(self, request, **more)


def outcome(text):
    try:
        return eval(text)
    except Exception as error:
        return f"{type(error).__name__}: {error}"


def in_tasks(text, count=1):
    """Evaluates the text in several forked processes at once."""
    readers = []
    for _ in range(count):
        reader, writer = os.pipe()
        if os.fork() == 0:
            os.write(writer, json.dumps(outcome(text)).encode())
            os._exit(0)
        os.close(writer)
        readers.append(reader)
    return [json.load(open(reader)) for reader in readers]


def in_handler(text, state="failed"):
    """Evaluates the text below a frame like the one in which Airflow 3 runs a task's callbacks."""
    scope = {"__name__": "airflow.sdk.execution_time.task_runner", "outcome": outcome}
    exec("def finalize(text, state): return outcome(text)", scope)  # noqa: S102
    return scope["finalize"](text, state)


for line in sys.stdin:
    sent.clear()
    print("\nanswer", json.dumps(outcome(line)), file=sys.__stdout__, flush=True)
