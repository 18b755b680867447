"""
The fixture in a real Airflow that was imported during collection, with a developer's own Vault, variables and
database. pytest-plugin.test.ts sets these up. This file is also the DAG file.
"""

import os

import pytest
from airflow import DAG
from airflow.exceptions import AirflowNotFoundException
from airflow.hooks.base import BaseHook
from airflow.models import Connection, Variable
from airflow.operators.python import PythonOperator

try:
    from airflow.sdk import Variable as TaskVariable
except ImportError:
    TaskVariable = Variable


def query(region):
    import psycopg2

    orders = BaseHook.get_connection("orders")
    assert (os.environ["DBT_PASSWORD"], os.environ["API_TOKEN"]) == (orders.password, "given")
    address = {"host": orders.host, "port": orders.port, "dbname": orders.schema}
    with psycopg2.connect(user=orders.login, password=orders.password, **address) as database:
        cursor = database.cursor()
        cursor.execute("select %s", [region])
        assert cursor.fetchone() == ("north",)
    for key in ("in_vault", "in_environment", "in_database"):
        assert TaskVariable.get(key, None) is None
    with pytest.raises(AirflowNotFoundException):
        BaseHook.get_connection("in_database")
    TaskVariable.set("watermark", "1")
    assert TaskVariable.get("watermark") == "1"


with DAG("shop", schedule=None) as dag:
    PythonOperator(task_id="query", python_callable=query, op_args=["{{ var.value.region }}"])


@pytest.fixture(scope="module", autouse=True)
def developers_database():
    from airflow.cli import cli_parser
    from airflow.utils.session import create_session

    args = cli_parser.get_parser().parse_args(["db", "migrate"])
    args.func(args)
    with create_session() as session:
        session.add_all([Variable(key="in_database", val="developer"), Connection("in_database", "http")])
        session.add(Connection("orders", "http", password="developer"))


def developers_values():
    return [Variable.get(key, None) for key in ("in_vault", "in_environment", "in_database")]


def test_before():
    assert developers_values() == ["developer"] * 3
    assert TaskVariable.get("in_vault") == "developer"


def test_lookups(plenum_hub):
    assert BaseHook.get_connection("orders").password == "placeholder-ORDERS_PASSWORD"
    assert [Variable.get("region"), TaskVariable.get("region")] == ["north", "north"]
    assert developers_values() == [None] * 3


def test_values_for_external_entries(plenum_hub):
    assert type(BaseHook.get_connection("warehouse").get_hook()).__name__ == "PostgresHook"
    assert TaskVariable.get("limits", deserialize_json=True) == {"rows": 10}


def test_an_added_connection_has_a_hook(plenum_hub):
    hook = BaseHook.get_connection("added").get_hook()
    assert type(hook).__name__ == "PostgresHook"
    assert "@placeholder-added-host:65535" in hook.get_uri()


def test_an_outage_does_not_fall_back_to_the_database(plenum_hub):
    with plenum_hub.outage(), pytest.raises(AirflowNotFoundException):
        Connection.get_connection_from_secrets("orders")


def test_a_dag(plenum_hub):
    plenum_hub.set_connection("orders", os.environ["POSTGRES_URI"])
    plenum_hub.set_env("API_TOKEN", "given")
    assert dag.test().state == "success"


def test_after():
    test_before()
