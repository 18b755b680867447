"""
Looks up the entries of a release's sample, with the settings that Airflow finds.

    read_sample.py INPUT OUTPUT

INPUT is JSON: {"connections": [id, ...], "variables": [key, ...]}. OUTPUT gets the backend's class, each password or
value by its ID, and the environment variable GATEWAY_KEY.
"""

import json
import os
import sys

from airflow.configuration import get_custom_secret_backend
from airflow.models import Connection, Variable

with open(sys.argv[1], encoding="utf-8") as source:
    order = json.load(source)
found = {
    "backend": type(get_custom_secret_backend()).__module__,
    **{name: Connection.get_connection_from_secrets(name).password for name in order["connections"]},
    **{name: Variable.get_variable_from_secrets(name) for name in order["variables"]},
    "GATEWAY_KEY": os.environ.get("GATEWAY_KEY"),
}
with open(sys.argv[2], "w", encoding="utf-8") as target:
    json.dump(found, target)
