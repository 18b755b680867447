"""Looks up one variable every second through Airflow's secrets backend, and appends each result to a file."""

import json
import sys
import time

from airflow.configuration import ensure_secrets_loaded

backend = ensure_secrets_loaded()[0]
with open(sys.argv[2], "a", buffering=1, encoding="utf-8") as log:
    while True:
        at = time.time() * 1000
        try:
            result = {"value": backend.get_variable(sys.argv[1])}
        except Exception as error:
            result = {"error": repr(error)}
        log.write(json.dumps({"at": at, "ended": time.time() * 1000, **result}) + "\n")
        time.sleep(1)
