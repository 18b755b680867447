"""
Imports the files of `plenum export` into an empty database with Airflow's own commands, and loads its dotenv file with
a shell. Then reads the same ids from the database, the environment and the real VaultBackend.

    import_export.py INPUT OUTPUT

INPUT is JSON: {"folder", "connections": [id, ...], "variables": [key, ...]}. OUTPUT must exist; it gets JSON:
{"vault" | "database" | "environment": {"connection:ID" | "variable:KEY": found}, "disagreeing": [name, ...]}, with
`found` as found.py has it. "disagreeing" has the names that python-dotenv, if it is installed, reads unlike the shell.
"""

import importlib.util
import json
import os
import subprocess
import sys

import quiet
from airflow.cli import cli_parser
from airflow.configuration import ensure_secrets_loaded
from airflow.secrets.environment_variables import EnvironmentVariablesBackend
from airflow.secrets.metastore import MetastoreBackend
from connection_classes import connection_classes
from found import attempt, fields, typed


def airflow(*command):
    args = cli_parser.get_parser().parse_args(command)
    args.func(args)


def sourced(file):
    output = subprocess.check_output(["sh", "-ec", 'set -a; . "$0"; env -0', file], env={"PATH": os.environ["PATH"]})
    pairs = (one.decode().split("=", 1) for one in output.split(b"\0") if one.startswith(b"AIRFLOW_"))
    return dict(pairs)


def main(source, target):
    with open(source, encoding="utf-8") as file:
        order = json.load(file)
    folder = order["folder"]
    quiet.without_masking()
    vault = ensure_secrets_loaded()[0]
    assert type(vault).__name__ == "VaultBackend"
    # Airflow would look each variable up in Vault before it writes it.
    del ensure_secrets_loaded()[0]
    del os.environ["AIRFLOW__SECRETS__BACKEND"]
    airflow("db", "migrate")
    airflow("connections", "import", f"{folder}/connections.json")
    airflow("variables", "import", f"{folder}/variables.json")
    variables = sourced(f"{folder}/all.env")
    os.environ.update(variables)
    environment = EnvironmentVariablesBackend()
    # As a task reads: the server of Airflow 3 also parses the values in the query of a URI.
    for backend in (vault, environment):
        if hasattr(backend, "_set_connection_class"):
            backend._set_connection_class(list(connection_classes().values())[-1])
    found = {
        place: {
            **{f"connection:{name}": attempt(backend.get_connection, name, fields) for name in order["connections"]},
            **{f"variable:{name}": attempt(backend.get_variable, name, typed) for name in order["variables"]},
        }
        for place, backend in {"vault": vault, "database": MetastoreBackend(), "environment": environment}.items()
    }
    other = variables
    if importlib.util.find_spec("dotenv"):
        from dotenv import dotenv_values

        other = dotenv_values(f"{folder}/all.env")
    found["disagreeing"] = [name for name in {*variables, *other} if variables.get(name) != other.get(name)]
    with open(target, "w", encoding="utf-8") as file:
        json.dump(found, file)


main(*sys.argv[1:])
