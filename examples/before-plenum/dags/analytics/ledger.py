"""Analytics: closes the books."""

from airflow.decorators import dag, task
from airflow.models import Variable

from analytics.settings import CURRENCY


def connect(host, user, password):
    print(host, user, len(password))


@dag(schedule=Variable.get("ledger_schedule", None))
def analytics_ledger():
    @task
    def close():
        connect(
            host=Variable.get("ledger_host"),
            user=Variable.get("ledger_user"),
            password=Variable.get("ledger_password"),
        )
        print(CURRENCY)

    close()


analytics_ledger()
