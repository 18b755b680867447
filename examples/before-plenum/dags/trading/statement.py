"""Trading: signs the statement of the day."""

import os

from airflow.decorators import dag, task
from airflow.hooks.base import BaseHook
from airflow.models import Variable

from trading.binance_hook import BinanceHook

BROKER = BaseHook.get_connection("broker_api")
SIGNING_KEY = Variable.get("order_signing_key")
STATEMENT_TOKEN = os.environ["STATEMENT_API_TOKEN"]


@dag(schedule=None)
def trading_statement():
    @task
    def sign():
        signature = BinanceHook().sign(f"{BROKER.password}&{SIGNING_KEY}&{STATEMENT_TOKEN}")
        print("signed", signature)

    sign()


trading_statement()
