"""One task tries each write, and reports how it ended in the file `outcomes.json` of AIRFLOW_HOME."""

import json
import os
from pathlib import Path

from airflow import __version__

if __version__.startswith("2."):
    from airflow import DAG
    from airflow.decorators import task
    from airflow.models import Variable
else:
    from airflow.sdk import DAG, Variable, task

WRITES = {
    "other": lambda: Variable.set("mode", "kanary"),
    "same": lambda: Variable.set("mode", "right"),
    "own": lambda: Variable.set("cursor", {"day": 2}, serialize_json=True) or Variable.get("cursor", deserialize_json=True),
    "old_row": lambda: Variable.delete("mode") and None,
    "no_row": lambda: Variable.delete("mode"),
}


def outcome(write):
    try:
        return write()
    except Exception as error:
        return str(error)


@task
def write():
    outcomes = {name: outcome(one) for name, one in WRITES.items()}
    Path(os.environ["AIRFLOW_HOME"], "outcomes.json").write_text(json.dumps(outcomes))


with DAG("writing", schedule=None):
    write()
