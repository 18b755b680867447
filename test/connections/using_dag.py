"""
Uses each connection of the recipes again and again, without a retry, until AIRFLOW_HOME has a file `stop`.
Each round adds a character to the file `rounds`. dbt runs first, with a password, and last, with a key.
"""

import os
import time
from pathlib import Path

import hooks
from airflow.providers.snowflake.hooks.snowflake import SnowflakeHook
from airflow.sdk import DAG, task

HOME = Path(os.environ["AIRFLOW_HOME"])
DEBUG = ["debug", "--connection", "--no-send-anonymous-usage-stats", "--profiles-dir", str(HOME)]


def use():
    hooks.run_dbt("project_analytics_snowflake", *DEBUG)
    while not (HOME / "stop").exists():
        for name in ("snow", "project_analytics_snowflake"):
            SnowflakeHook(name).get_first("SELECT 1")
        hooks.IBKRHook().accounts()
        hooks.binance_account("project_trading_binance")
        with (HOME / "rounds").open("a") as rounds:
            rounds.write(".")
        time.sleep(0.5)
    hooks.run_dbt("project_analytics_snowflake", *DEBUG)


with DAG("using", schedule=None):
    task(use)()
