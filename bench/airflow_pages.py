"""Prints the requests to Vault and the median milliseconds of the first page of connections, then those of rows alone."""

import json
import statistics
import sys
import time
from pathlib import Path
from unittest.mock import patch

import requests
from airflow.api_fastapi.app import create_app
from airflow.models.connection import Connection
from airflow.utils.session import create_session
from fastapi.testclient import TestClient
from plenum_airflow.config import credential_folder

count, rounds = map(int, sys.argv[1:])
client = TestClient(create_app("core"))
headers = {"authorization": "Bearer " + client.get("/auth/token").json()["access_token"]}


def first_page() -> float:
    began = time.perf_counter()
    page = client.get("/api/v2/connections?order_by=connection_id", headers=headers).json()
    assert (page["total_entries"], len(page["connections"])) == (count, 50)
    return (time.perf_counter() - began) * 1000


# The first page also logs in.
with patch.object(requests.Session, "send", autospec=True, side_effect=requests.Session.send) as send:
    first_page()
entries = statistics.median(first_page() for _ in range(rounds))

Path(credential_folder(), "plugin.json").unlink()
with create_session() as session:
    session.add_all(Connection(f"c{at}", "http", host="a", password=f"password-{at}") for at in range(count))
rows = statistics.median(first_page() for _ in range(rounds))
print("\n" + json.dumps([send.call_count, entries, rows]))
