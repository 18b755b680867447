"""
The DAG of the team that this file is named after. It asks for the objects of all teams, when it is parsed and in its
task, and writes what it gets to <team>.parsed and <team>.ran in AIRFLOW_HOME.
"""

import json
import os
from pathlib import Path

try:
    from airflow.sdk import DAG, BaseHook, Variable, task
except ImportError:
    from airflow import DAG
    from airflow.decorators import task
    from airflow.hooks.base import BaseHook
    from airflow.models import Variable

TEAM = Path(__file__).stem
CONNECTIONS = ["broker", "prices", "logs", "warehouse", "central"]
VARIABLES = ["symbols", "region", "day"]


def ask(name):
    try:
        return Variable.get(name) if name in VARIABLES else BaseHook.get_connection(name).host
    except Exception as error:
        return str(error)


def report(when):
    draft = Path(os.environ["AIRFLOW_HOME"], f"{os.getpid()}.draft")
    draft.write_text(json.dumps({name: ask(name) for name in CONNECTIONS + VARIABLES}))
    draft.replace(draft.with_name(f"{TEAM}.{when}"))


report("parsed")

with DAG(TEAM, schedule=None, is_paused_upon_creation=False):
    task(report)("ran")
