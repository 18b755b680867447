"""Research: fetches the quotes of the day."""

import os

from airflow import DAG
from airflow.providers.ftp.operators.ftp import FTPFileTransmitOperator

os.environ["AIRFLOW_CONN_FTP_DEFAULT"] = os.environ["AIRFLOW_CONN_QUOTES"]

with DAG("research_quotes", schedule=None):
    FTPFileTransmitOperator(task_id="fetch", operation="get", remote_filepath="today.csv", local_filepath="quotes.csv")
