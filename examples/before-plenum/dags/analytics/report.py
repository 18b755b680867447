"""Analytics: the weekly report."""

from airflow.decorators import dag, task
from airflow.hooks.base import BaseHook
from airflow.models import Variable


@dag(schedule=None)
def analytics_report():
    @task
    def send():
        warehouse = BaseHook.get_connection("warehouse")
        recipients = Variable.get("report_recipients", deserialize_json=True)
        print(warehouse.schema, len(recipients))

    send()


analytics_report()
