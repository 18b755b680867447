"""Sends each request from the file ARGV[1] to an API server in this process, and prints the outcomes. SQL and Python run too."""

import json
import sys
from pathlib import Path

from airflow.api_fastapi.app import create_app
from airflow.utils.session import create_session
from fastapi.testclient import TestClient
from plenum_airflow import viewer
from sqlalchemy import text

outcomes = {}
with TestClient(create_app("core")) as client:
    headers = {"Authorization": f"Bearer {client.get('/auth/token').json()['access_token']}"}
    for name, (method, path, *body) in json.loads(Path(sys.argv[1]).read_text()).items():
        if method == "SQL":
            with create_session() as session:
                result = session.execute(text(path))
                outcomes[name] = [list(row) for row in result] if result.returns_rows else None
        elif method == "TEAM":
            outcomes[name] = viewer.has_team_entry(*path.split(":"))
        else:
            answer = client.request(method, f"/api/v2/{path}", headers=headers, json=body[0] if body else None)
            is_read = method == "GET" and answer.is_success
            outcomes[name] = answer.json() if is_read else f"{answer.status_code} {answer.text}"
print("\n" + json.dumps(outcomes))
