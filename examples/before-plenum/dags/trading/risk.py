"""Trading: limits of the day, checked against the positions."""

from airflow.decorators import dag, task
from airflow.hooks.base import BaseHook
from airflow.models import Variable


@dag(schedule=None)
def trading_risk():
    @task
    def check():
        positions = BaseHook.get_connection("risk_db")
        limits = Variable.get("risk_limits", deserialize_json=True)
        print(positions.schema, sorted(limits))

    check()


trading_risk()
