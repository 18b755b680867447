"""
The DAG of the team whose folder it is in. Its task writes what it gets to <team>.json in the folder REPORTS. The ids are
chosen at run time, so that adopt knows their spelling but has no reason to share them.
"""

import json
import os
from pathlib import Path

from airflow.sdk import DAG, BaseHook, Variable, task

TEAM = Path(__file__).parent.name
IDS = {"cranes_db", "ships_db"}
REGION = Variable.get("region")


def host_of(name):
    try:
        return BaseHook.get_connection(name).host
    except Exception as error:
        return str(error)


def report():
    got = {name: host_of(name) for name in IDS.intersection(os.environ["ASKED"].split())}
    draft = Path(os.environ["REPORTS"], f"{TEAM}.draft")
    draft.write_text(json.dumps({**got, "region": REGION}))
    draft.replace(draft.with_suffix(".json"))


with DAG(TEAM, schedule="@once", is_paused_upon_creation=False):
    task(report)()
