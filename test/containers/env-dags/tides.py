"""Reads secrets from the environment in the ways that adopt cannot rewrite."""

import os
import subprocess
from datetime import datetime

from airflow import DAG
from airflow.decorators import task
from airflow.models.baseoperator import BaseOperator
from harbour import BUOY, Pier, Tide, record

print("loading with", BUOY)


class Wait(BaseOperator):
    def execute(self, context):
        self.defer(trigger=Tide(), method_name="done")

    def done(self, context, event):
        pass


with DAG("tides", start_date=datetime(2024, 1, 1), schedule="@once", is_paused_upon_creation=False):

    @task
    def here():
        record("constant", BUOY)
        record("class", Pier.password)
        record("subprocess", subprocess.check_output(["sh", "-c", 'printf %s "$DBT_STORE_PASSWORD"'], text=True))
        with open(os.environ["GOOGLE_APPLICATION_CREDENTIALS"]) as key:
            record("file", key.read())

    @task.virtualenv(system_site_packages=False, expect_airflow=False)
    def apart():
        import hashlib
        import os

        print("virtualenv has", os.environ["AWS_SECRET_ACCESS_KEY"])
        with open("/opt/airflow/logs/seen", "a") as seen:
            print("virtualenv", hashlib.sha256(os.environ["AWS_SECRET_ACCESS_KEY"].encode()).hexdigest(), file=seen)

    here()
    apart()
    Wait(task_id="wait")
