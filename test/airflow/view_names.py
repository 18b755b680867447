"""Prints the names that the view lists for each kind, with whether it takes them to exist."""

import json

import airflow  # noqa: F401
from plenum_airflow.config import plugin_settings
from plenum_airflow.view.call import CONNECTIONS, VARIABLES, Call
from plenum_airflow.view.names import list_names

calls = [Call(kind, plugin_settings(), None, print, {}) for kind in (CONNECTIONS, VARIABLES)]
print("\n" + json.dumps([list_names(call) for call in calls]))
