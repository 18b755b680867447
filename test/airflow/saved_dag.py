"""Writes what a task gets for the connection `ferry`, or the variable that the run names, to `got/RUN` in AIRFLOW_HOME."""

import json
import os
from pathlib import Path

try:
    from airflow.sdk import DAG, Connection, Variable, task

    get_connection = Connection.get
except ImportError:
    from airflow import DAG
    from airflow.decorators import task
    from airflow.models import Connection, Variable

    get_connection = Connection.get_connection_from_secrets

with DAG("saved", schedule=None, is_paused_upon_creation=False):

    @task
    def look_up(run_id=None, dag_run=None):
        try:
            if key := dag_run.conf.get("variable"):
                if "set" in dag_run.conf:
                    Variable.set(key, dag_run.conf["set"])
                got = Variable.get(key)
            else:
                found = get_connection("ferry")
                got = [found.host, found.password]
        except Exception as error:
            got = type(error).__name__
        folder = Path(os.environ["AIRFLOW_HOME"], "got")
        folder.mkdir(exist_ok=True)
        (folder / run_id).write_text(json.dumps(got))

    look_up()
