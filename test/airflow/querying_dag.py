"""
Every second, looks each connection of CONNECTIONS up, logs in and queries, without a retry. Each round adds a line to the
file `rounds` in AIRFLOW_HOME, until there is a file `stop`.
"""

import os
import time
from contextlib import closing
from pathlib import Path

import pymysql
from airflow.providers.postgres.hooks.postgres import PostgresHook
from airflow.sdk import DAG, BaseHook, task

HOME = Path(os.environ["AIRFLOW_HOME"])


def connect(name):
    if name == "postgres":
        return PostgresHook(name).get_conn()
    found = BaseHook.get_connection(name)
    return pymysql.connect(host=found.host, port=found.port, user=found.login, password=found.password)


def query():
    while not (HOME / "stop").exists():
        for name in os.environ["CONNECTIONS"].split():
            with closing(connect(name)) as connection:
                connection.cursor().execute("SELECT 1")
        with (HOME / "rounds").open("a") as rounds:
            rounds.write("done\n")
        time.sleep(1)


with DAG("querying", schedule=None):
    task(query)()
