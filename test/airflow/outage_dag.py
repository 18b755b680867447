"""
Runs a DAG again and again, until AIRFLOW_HOME has a file `stop`. Its task looks a connection and a variable up without a
retry, and adds what it got to the file `got`. The environment has other values, which Airflow takes if its backend fails.
"""

import os
import sys
import time
from pathlib import Path

try:
    from airflow.sdk import DAG, BaseHook, Variable, task
except ImportError:
    from airflow import DAG
    from airflow.decorators import task
    from airflow.hooks.base import BaseHook
    from airflow.models import Variable

HOME = Path(os.environ["AIRFLOW_HOME"])


def read():
    line = f"{BaseHook.get_connection('broker').host} {Variable.get('symbols')}\n"
    with (HOME / "got").open("a") as got:
        got.write(line)


with DAG("outage", schedule=None) as dag:
    task(read)()

if __name__ == "__main__":
    from airflow.__main__ import main

    sys.argv = ["airflow", "db", "migrate"]
    main()
    while not (HOME / "stop").exists():
        assert dag.test().state == "success"
        time.sleep(2)
