"""The task needs the alerts' connection too. It and the callbacks write what they got to `got` in AIRFLOW_HOME."""

import os
from pathlib import Path

from airflow.sdk import DAG, BaseHook, Variable, task


def page(sender):
    found = BaseHook.get_connection("pager")
    Path(os.environ["AIRFLOW_HOME"], "got", sender).write_text(f"{found.conn_id} {found.host} {Variable.get('room')}")


with DAG("alerting", schedule=None, is_paused_upon_creation=False, on_failure_callback=lambda _: page("dag")):
    task(page, on_failure_callback=lambda _: page("callback"))("task")
