"""
Sets the environment variables that plenum.yaml lists under `env_vars`. Airflow 2.6 and later load this module as a
cluster policy plugin: before any DAG, and before the user's airflow_local_settings.py.

Invariants: it sets only the names in its list. If Vault is unavailable, Airflow does not start.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
import time
from contextlib import suppress
from functools import partial
from typing import Any

from airflow import __version__, configuration, settings
from airflow.policies import hookimpl

from plenum_airflow import key_files, stamp
from plenum_airflow.config import is_health_check, list_beside
from plenum_airflow.connection_url import WHOLE_URL, connection_url
from plenum_airflow.masking import mask
from plenum_airflow.retry import Unavailable, with_retries
from plenum_airflow.secret_parts import texts_to_mask

# Set once a process has the variables, so that its children do not read Vault again.
DELIVERED = "PLENUM_HAS_ENV_VARS"
LIST = list_beside(__file__, "env_vars.json").read_bytes()
SKIPPED = os.environ.get("PLENUM_SKIP_ENV_VARS", "").replace(",", " ").split()
# A health check may need these to reach Airflow's database.
OF_DATABASE_CLIENTS = ("PGPASSWORD", "PGPASSFILE", "PGSSLKEY", "MYSQL_PWD")


def open_backend() -> Any:
    return configuration.get_custom_secret_backend(**({} if __version__.startswith("2.") else {"worker_mode": True}))


def listed_variables() -> list[dict[str, Any]]:
    """All pods of a chart have the same list. A team's part is under the folder in which its backend looks first."""
    listed = json.loads(LIST)
    folders = getattr(open_backend(), "connections_path", None) if "teams" in listed else None
    folder = folders[0] if isinstance(folders, (list, tuple)) else folders
    return list(listed.get("teams", {}).get(folder, listed["variables"]))


def is_wanted(name: str) -> bool:
    return name not in SKIPPED and (name in OF_DATABASE_CLIENTS or not is_health_check())


WANTED = [] if "*" in SKIPPED else [one for one in listed_variables() if is_wanted(one["name"])]

# The probe reads these. `denied` is keyed by path.
values: dict[str, str] = {}
denied: dict[str, Exception] = {}
failure: Exception | None = None
digest, remove_files = stamp.digest, key_files.remove_files

masks: set[str] = set()
unset: list[str] = []
prepared_in: int | None = None


def text_at(value: Any, keys: list[str]) -> str | None:
    if keys == [WHOLE_URL]:
        return value and connection_url(value)
    for key in keys:
        if isinstance(value, str):
            try:
                value = json.loads(value)
            except ValueError:
                return None
        value = value.get(key) if isinstance(value, dict) else None
    if value is None or isinstance(value, str):
        return value
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def read_entries(client: Any) -> dict[str, Any]:
    # An Airflow without a backend may lack hvac.
    from plenum_airflow.client import Client, Denied

    vault, entries = client if isinstance(client, Client) else Client(client), {}
    for path in sorted({one["path"] for one in WANTED}):
        try:
            entries[path] = with_retries(partial(vault.get_secret, path))
        except Denied as error:
            denied[path] = error
    return entries


def read_vault() -> bool:
    backend = open_backend()
    if backend is None:
        return False  # Tests turn the backend off, and set their own values.
    entries = read_entries(backend.vault_client)
    for one in WANTED:
        name, text = one["name"], text_at(entries.get(one["path"]), one["keys"])
        if text is None or not (one["isFile"] or ("\0" not in text and len(text.encode()) <= 2**16)):
            os.environ.pop(name, None)
            why = denied.get(one["path"], "Vault has no usable value for it")
            sys.stderr.write(f"plenum: {name} is not set, because {why}. Run plenum verify\n")
            continue
        values[name] = text
        os.environ[name] = key_files.write(name, text) if one["isFile"] else text
    time.tzset()  # Python has already read TZ.
    return True


def read_inherited() -> bool:
    """Returns False if a file is gone or belongs to another user."""
    for one in WANTED:
        text = os.environ.get(one["name"])
        if text is not None and one["isFile"]:
            text = key_files.inherit(one["name"], text)
            if text is None:
                return False
        if text is not None:
            values[one["name"]] = text
    return True


# A task's process may have a new masker. A zipped DAG gets only the second hook.
@hookimpl(tryfirst=True)  # type: ignore[untyped-decorator]
def get_dagbag_import_timeout(dag_file_path: str) -> None:
    before_dag()


@hookimpl(tryfirst=True)  # type: ignore[untyped-decorator]
def dag_policy(dag: Any) -> None:
    before_dag()


def before_dag() -> None:
    global prepared_in
    key_files.restore()
    if prepared_in == os.getpid():
        return
    prepared_in = os.getpid()
    if masks:
        mask(masks)
    # On Airflow 3, this reaches the task's log.
    for name in unset:
        sys.stderr.write(f"plenum: {name} is not set, because Vault did not provide it when Airflow started\n")


def leave_cause(text: str) -> None:
    """Kubernetes keeps this file's text in the pod's status. A task whose pod exits now has no log in Airflow."""
    with suppress(OSError), open("/dev/termination-log", "r+") as file:
        file.write(text)
        file.truncate()


def start() -> None:
    global failure
    mark = hashlib.sha256(LIST).hexdigest()
    if os.environ.get(DELIVERED) != mark or not read_inherited():
        values.clear()
        key_files.forget()
        try:
            if not read_vault():
                return
        except Exception as error:
            failure = error
            # The text of any other error may quote a response.
            why = error if isinstance(error, Unavailable) else type(error).__name__
            text = (
                f"plenum: cannot read {', '.join(one['name'] for one in WANTED)} from Vault: {why}. Run plenum verify"
            )
            if os.environ.get("PLENUM_NO_WAIT") != "1":
                leave_cause(f"plenum: cannot read env_vars from Vault: {why}")
                raise SystemExit(text) from None
            sys.stderr.write(text + "\n")
            return
        os.environ[DELIVERED] = mark
    stamp.leave_stamp(__name__, __file__, values)
    unset.extend(one["name"] for one in WANTED if one["name"] not in values)
    masks.update(*(texts_to_mask(values[one["name"]]) for one in WANTED if one["isSecret"] and values.get(one["name"])))
    # Airflow calls this once logging is set up. The triggerer loads no DAG.
    configure = settings.configure_action_logging

    def configure_and_prepare() -> None:
        configure()
        if masks:
            mask(masks)
        if sys.argv[1:2] == ["triggerer"]:
            key_files.restore_before_triggers()

    settings.configure_action_logging = configure_and_prepare


if WANTED:
    start()
