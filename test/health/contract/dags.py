"""The contract's DAGs. Their tasks and callbacks send what they got to the test, at the address in the run's conf."""

import json
import os
import shutil
from pathlib import Path
from urllib.request import urlopen

from airflow import __version__

if __version__.startswith("2."):
    from airflow import DAG
    from airflow.decorators import task
    from airflow.hooks.base import BaseHook
    from airflow.models import Variable
    from airflow.notifications.basenotifier import BaseNotifier
else:
    from airflow.sdk import DAG, BaseHook, BaseNotifier, Variable, task


def tell(address, path, body):
    urlopen(f"{address}/{path}", json.dumps(body).encode(), timeout=60).close()


def log_in():
    import psycopg2

    found = BaseHook.get_connection("warehouse")
    psycopg2.connect(host=found.host, port=found.port, user=found.login, password=found.password, dbname="postgres").close()
    return found.password


def delete_key_file():
    """As systemd does when Airflow's user logs out."""
    shutil.rmtree(Path(os.environ["BUCKET_KEY_FILE"]).parent)
    return "deleted"


def write(key):
    Variable.set(key, "tuesday")
    return "set"


def look(conf, var):
    lookups = {
        "connection": lambda: BaseHook.get_connection("shop").password,
        "variable": lambda: Variable.get("till_token", "default"),
        "template": lambda: var["value"].get("till_token", "default"),
        "env": lambda: os.environ["FEED_TOKEN"],
        "file": lambda: Path(os.environ["BUCKET_KEY_FILE"]).read_text(),
        "added": lambda: os.environ["ADDED_TOKEN"],
        "login": log_in,
        "pager": lambda: BaseHook.get_connection("pager").host,
        "saved": lambda: BaseHook.get_connection("saved").password,
        "written": lambda: BaseHook.get_connection("written").password,
        "own_write": lambda: write("cursor"),
        "hidden_write": lambda: write(conf["hidden"]),
        "cursor": lambda: Variable.get("cursor"),
        "ledger": lambda: BaseHook.get_connection("ledger").password,
        "archive": lambda: BaseHook.get_connection("archive").password,
        "use_mocks": lambda: Variable.get("use_mocks"),
        "partner": lambda: os.environ["PARTNER_TOKEN"],
        "deletion": delete_key_file,
    }
    got, errors = {}, []
    for name in conf["wanted"]:
        try:
            got[name] = lookups[name]()
            print(f"{name} is {got[name]}.")
        except Exception as error:
            got[name] = "error"
            errors.append(error)
    tell(conf["address"], conf["id"], got)
    if errors:
        raise errors[0]


def page(conn_id, sender):
    found = BaseHook.get_connection(conn_id)
    tell(f"http://{found.host}:{found.port}", "alert", sender)


def chat(context):
    """The first variable is in Vault, the second is a row, and the third is nowhere."""
    tell(Variable.get("chat_webhook_url"), Variable.get("chat_path"), Variable.get("chat_text", "variables"))


class Pager(BaseNotifier):
    def notify(self, context):
        page("pager", "notifier")


@task(task_id="look")
def look_up(dag_run=None, var=None):
    look(dag_run.conf, var)


with DAG("quiet", schedule=None, is_paused_upon_creation=False):
    look_up()

alerts = {
    "email": "oncall@example.com",
    "on_failure_callback": [lambda _: page("row_pager", "database"), lambda _: page("pager", "callback"), Pager(), chat],
}
# As a keyword argument, this callback would make adopt share every entry of this file with the DAG processor.
of_dag = {"on_failure_callback": lambda _: page("pager", "DAG callback")}
with DAG("alerting", schedule=None, is_paused_upon_creation=False, default_args=alerts, **of_dag):
    look_up()
