"""Logs in to the warehouse every few seconds, and leaves a row there."""

from datetime import datetime, timedelta

from airflow.providers.postgres.hooks.postgres import PostgresHook
from airflow.sdk import DAG, task

with DAG(
    "visit",
    start_date=datetime(2024, 1, 1),
    schedule=timedelta(seconds=5),
    catchup=False,
    max_active_runs=1,
    is_paused_upon_creation=False,
):

    @task
    def sign_in(run_id=None):
        PostgresHook(postgres_conn_id="warehouse").run("INSERT INTO visits VALUES (%s, session_user)", parameters=[run_id])

    sign_in()
