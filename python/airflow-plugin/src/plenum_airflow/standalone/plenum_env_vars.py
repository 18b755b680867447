"""
Sets the environment variables that plenum.yaml lists under `env_vars`. Airflow 2.6 and later load this module as a
cluster policy plugin: before any DAG, and before the user's airflow_local_settings.py.

Invariants: it sets only the names in its lists, and no reserved one. If Vault or a list is unavailable, Airflow does not start.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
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
# Its children get the names too, in several numbered variables, because the length of each is limited.
NAMES, NAMES_IN_EACH = "PLENUM_ENV_VARS_", 400
INSTALLED = list_beside(__file__, "env_vars.json").read_bytes()
SKIPPED = os.environ.get("PLENUM_SKIP_ENV_VARS", "").replace(",", " ").split()
THREADS = 8


def open_backend() -> Any:
    return configuration.get_custom_secret_backend(**({} if __version__.startswith("2.") else {"worker_mode": True}))


def own_source() -> dict[str, Any]:
    """All pods of a chart have the same file. A team's part is under the folder in which its backend looks first."""
    installed = json.loads(INSTALLED)
    folders = getattr(open_backend(), "connections_path", None) if "teams" in installed else None
    folder = folders[0] if isinstance(folders, (list, tuple)) else folders
    return {**installed.get("teams", {}).get(folder, installed), "reserved": installed["reserved"]}


SOURCE = {} if "*" in SKIPPED else own_source()


def is_wanted(name: str) -> bool:
    return name not in SKIPPED and (not is_health_check() or name in SOURCE.get("forHealthChecks", ()))


# The probe reads these. `denied` is keyed by path.
WANTED: list[dict[str, Any]] = []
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


def read_list(vault: Any, path: str) -> list[dict[str, Any]]:
    from plenum_airflow.client import Denied

    try:
        record = with_retries(partial(vault.get_secret, path))
    except Denied as error:
        raise Unavailable(str(error)) from None
    if record is None or record["version"] != 1:
        raise Unavailable(f"it has no list of names at {path} that this release can read")
    lines = json.loads(record["json"])["variables"]
    return [one for one in lines if is_allowed(one["name"])]


def read_lists(vault: Any) -> list[dict[str, Any]]:
    return [one for path in SOURCE.get("lists", ()) for one in read_list(vault, path)]


def is_allowed(name: str) -> bool:
    if re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", name) and not re.search(SOURCE["reserved"], name.upper()):
        return True
    sys.stderr.write(f"plenum: {name!r} is not set, because the name is reserved or invalid\n")
    return False


def read_entries(vault: Any, listed: list[dict[str, Any]]) -> dict[str, Any]:
    from plenum_airflow.client import Denied

    def read(path: str) -> Any:
        try:
            return with_retries(partial(vault.get_secret, path))
        except Denied as error:
            denied[path] = error
            return None

    want(listed)
    denied.clear()
    paths = sorted({one["path"] for one in WANTED})
    # The first read may have to log in. The threads end here, before Airflow forks.
    with ThreadPoolExecutor(THREADS) as pool:
        return dict(zip(paths, [*map(read, paths[:1]), *pool.map(read, paths[1:])]))


def want(listed: list[dict[str, Any]]) -> None:
    WANTED[:] = {one["name"]: one for one in [*SOURCE.get("variables", ()), *listed] if is_wanted(one["name"])}.values()


def read_vault() -> bool:
    backend = open_backend()
    if backend is None:
        return False  # Tests turn the backend off, and set their own values.
    # An Airflow without a backend may lack hvac.
    from plenum_airflow.client import Client

    vault = backend.vault_client if isinstance(backend.vault_client, Client) else Client(backend.vault_client)
    listed = read_lists(vault)
    entries = read_entries(vault, listed)
    if any(text_at(entries[one["path"]], one["keys"]) is None for one in WANTED):
        # The variable may have moved to another entry since the list was read.
        before, listed = listed, read_lists(vault)
        if listed != before:
            entries = read_entries(vault, listed)
    hand_down(listed)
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


def hand_down(listed: list[dict[str, Any]]) -> None:
    items = [f"{one['name']}:{one['isFile']:d}:{one['isSecret']:d}" for one in listed]
    for name in [name for name in os.environ if name.startswith(NAMES)]:
        del os.environ[name]
    for start in range(0, len(items), NAMES_IN_EACH):
        os.environ[f"{NAMES}{start}"] = " ".join(items[start : start + NAMES_IN_EACH])


def read_inherited() -> bool:
    """Returns False if a file is gone or belongs to another user."""
    items = [item.split(":") for name, text in os.environ.items() if name.startswith(NAMES) for item in text.split()]
    listed = [{"name": name, "isFile": file == "1", "isSecret": secret == "1"} for name, file, secret in items]
    want(listed if "lists" in SOURCE else [])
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
    mark = hashlib.sha256(INSTALLED).hexdigest()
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
            cause = f"plenum: cannot read env_vars from Vault: {why}"
            if os.environ.get("PLENUM_NO_WAIT") != "1":
                leave_cause(cause)
                raise SystemExit(f"{cause}. Run plenum verify") from None
            sys.stderr.write(f"{cause}. Run plenum verify\n")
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


if SOURCE.get("forHealthChecks") if is_health_check() else SOURCE.get("lists") or SOURCE.get("variables"):
    start()
