"""Loads Airflow and performs the order's lookups.

Airflow 2 and Airflow 3's API server try the `[secrets]` backend, the environment and the database. An Airflow 3
task tries the `[workers]` backend (default: the `[secrets]` one) and the environment, and then asks the API server.
The triggerer and the DAG processor answer that last request themselves.
"""

from __future__ import annotations

import builtins
import io
import logging
import os
import re
import shutil
import sys
import tempfile
import traceback
from collections.abc import Iterator
from importlib import import_module, metadata
from typing import Any
from urllib.parse import urlsplit

from ..fingerprint import digest
from .answer import cleanups, say
from .chain import look_up, source_of
from .database import database_ids, differing_rows
from .digest import digests_of
from .env_vars import EnvVars, remove_env_files
from .own_backend import (
    forget_options,
    has_old_option,
    is_guard_error,
    is_guarded,
    old_alert_copies,
    reloaded_file,
    retry_rejected_login,
    stamps_options,
)
from .settings import (
    Setting,
    Settings,
    changed_files,
    kwargs_fault,
    may_miss_settings,
    proxy_for,
    start_times,
    variables_in_place_of,
)
from .vault import VaultWatch, failure_of
from .writer import writer_state

NO_WAIT_VARIABLE = "PLENUM_NO_WAIT"
DELIVERED_VARIABLE = "PLENUM_HAS_ENV_VARS"


def version_of(*packages: str) -> str | None:
    return next((found.version for name in packages for found in metadata.distributions(name=name)), None)


def airflow_version() -> str:
    """Returns "" if Airflow is not installed."""
    return version_of("apache-airflow", "apache-airflow-core") or ""


def serve_token(path: str, jwt: str) -> None:
    """Serves the token from memory: the provider reads it only from a file, but it must not be written to disk."""
    open_file = builtins.open

    def open_token(file: Any, *args: Any, **kwargs: Any) -> Any:
        return io.StringIO(jwt) if file == path else open_file(file, *args, **kwargs)

    builtins.open = open_token


def install_masker(version: str) -> None:
    """Before 3.1, Airflow fails unless the task logger has this filter."""
    if version.startswith(("2.", "3.0.")):
        package = "airflow.utils.log" if version.startswith("2.") else "airflow.sdk.execution_time"
        logging.getLogger("airflow.task").addFilter(import_module(package + ".secrets_masker").SecretsMasker())


def import_airflow(settings: Settings, version: str, keeps_env_vars: bool = False) -> Any:
    # Before 2.7, the import creates Airflow's home and configuration file.
    if re.match("2[.][0-6][.]", version) and not os.path.isfile(settings.file):
        scratch = tempfile.mkdtemp(prefix="plenum-airflow-")
        cleanups.append(lambda: shutil.rmtree(scratch, ignore_errors=True))
        os.environ.update(AIRFLOW_HOME=scratch, AIRFLOW_CONFIG=os.path.join(scratch, "airflow.cfg"))
    os.environ.update(_AIRFLOW_PROCESS_CONTEXT="server", _AIRFLOW__AS_LIBRARY="1")
    # The backend's own request names the cause if Vault is unavailable.
    os.environ[NO_WAIT_VARIABLE] = "1"
    if not keeps_env_vars:
        os.environ.pop(DELIVERED_VARIABLE, None)
    cleanups.append(remove_env_files)
    logging.disable(logging.CRITICAL)
    # Hide the _SECRET variables at first: Airflow resolves them at startup and would fail before the cause is known.
    late = {name: os.environ.pop(name) for name in list(os.environ) if re.fullmatch("AIRFLOW__.+_SECRET", name)}
    import airflow.settings

    # Log handlers create folders, and may send text to other machines.
    airflow.settings.configure_logging = lambda: install_masker(version)
    airflow.settings.initialize()
    import airflow.models.connection

    os.environ.update(late)
    # Nothing is logged, and the masker would compile a longer pattern for every password.
    for name, module in list(sys.modules.items()):
        if name.endswith(".secrets_masker") and "SecretsMasker" in vars(module):
            module.SecretsMasker.add_mask = lambda *args, **kwargs: None
    return airflow.configuration.conf


def build_backends(for_task: bool) -> tuple[Any, Any, dict[str, Any]]:
    """Returns the configured backend or None, the environment's backend, and the kwargs of a VaultBackend."""
    from airflow import configuration
    from airflow.secrets.environment_variables import EnvironmentVariablesBackend

    if for_task:
        from airflow.sdk.definitions.connection import Connection
    else:
        from airflow.models.connection import Connection
    given: dict[str, Any] = {}
    if version_of("apache-airflow-providers-hashicorp"):
        from airflow.providers.hashicorp.secrets.vault import VaultBackend

        build = VaultBackend.__init__

        def record(self: Any, *args: Any, **kwargs: Any) -> None:
            given.update(kwargs)
            build(self, *args, **kwargs)

        VaultBackend.__init__ = record
    custom = configuration.get_custom_secret_backend(**({"worker_mode": True} if for_task else {}))
    environment = EnvironmentVariablesBackend()
    for backend in (custom, environment):
        if hasattr(backend, "_set_connection_class"):
            backend._set_connection_class(Connection)
    return custom, environment, dict(given)


def startup_failure(error: Exception, kwargs_setting: Setting) -> dict[str, str] | None:
    # A misspelt backend also raises ImportError, but names no missing package.
    missing = {getattr(one, "name", None) for one in (error, error.__context__) if isinstance(one, ImportError)}
    if missing & {"hvac", "airflow.providers", "airflow.providers.hashicorp", "airflow.providers.hashicorp.secrets"}:
        return {"cause": "no-provider", "error": type(error).__name__}
    if missing & {"plenum_airflow", "plenum_airflow.backend"}:
        return {"cause": "no-package", "error": type(error).__name__}
    frames = " ".join(frame.name for frame in traceback.extract_tb(error.__traceback__))
    if "get_custom_secret_backend" in frames:
        return {"cause": kwargs_fault(kwargs_setting) or "backend", "error": type(error).__name__}
    if "from_secret_backend" in frames:
        return failure_of(error)
    return {"cause": "startup", "error": type(error).__name__}


def lost_options(conf: Any, settings: Settings, backend: Any, declared: set[str]) -> Iterator[str | None]:
    """Yields the _secret settings that the backend cannot resolve. Airflow falls back to a default for them."""
    for section, option in sorted(conf.sensitive_config_values):
        suffix, place, key = settings.find(section, option)
        if suffix != "_secret" or section + "." + option in declared:
            continue
        try:
            found = backend and backend.get_config(key)
        except Exception:
            found = None
        if found is None:
            yield place


def look_up_option(conf: Any, settings: Settings, watch: VaultWatch, name: str) -> tuple[str, Any, Exception | None]:
    option = tuple(name.split(".", 1))
    try:
        if option not in conf.sensitive_config_values:
            from airflow.providers_manager import ProvidersManager

            ProvidersManager().initialize_providers_configuration()
        forget_options()
        watch.first_read = None
        found = conf.get(*option, fallback=None)
    except Exception as error:
        return "none", None, error
    if found is None or watch.first_read:
        return "none" if found is None else "vault", found, None
    suffix, place, _ = settings.find(*option)
    return "environment" if suffix == "" and place in os.environ else "other", found, None


def describe_backend(order: dict[str, Any], backend: Any, given: dict[str, Any]) -> dict[str, Any]:
    url = given.get("url") or os.environ.get("VAULT_ADDR") or "http://localhost:8200"
    written = order.get("handed", {}).get("kwargs")
    names = [] if written is None else sorted({*written, *given})
    return {
        "name": backend and type(backend).__module__ + "." + type(backend).__qualname__,
        "isVault": source_of(backend) == "vault",
        "differing": [
            name for name in names if name not in given or digest(order["key"], given[name]) != written.get(name)
        ],
        "host": urlsplit(url).hostname,
        "proxy": proxy_for(url, given),
        "variables": variables_in_place_of(given),
    }


def perform_lookups(order: dict[str, Any]) -> dict[str, Any] | None:
    """Reports each lookup. Returns the connections by ID, or None if Airflow does not load."""
    for name in order.get("trial", {}).get("unset", []):
        os.environ.pop(name, None)
    component, handed, settings, watch = order["component"], order.get("handed"), Settings(), VaultWatch()
    version = airflow_version()
    if not version:
        say(kind="broken", failure={"cause": "no-airflow", "error": "ModuleNotFoundError"})
        return None
    if handed and not settings.place("workers", "secrets_backend") and not settings.place("secrets", "backend"):
        os.environ.update(handed["settings"])
    if handed and "token" in handed:
        serve_token(**handed["token"])
    for_task = not version.startswith("2.") and component != "api-server"
    is_client = for_task and component == "worker"
    is_for_workers = for_task and settings.place("workers", "secrets_backend") is not None
    section, option = ("workers", "secrets_backend") if is_for_workers else ("secrets", "backend")
    kwargs_setting = settings.find(section, option + "_kwargs")
    if may_miss_settings(settings) and not settings.place(section, option):
        raise PermissionError(settings.file)
    watch.install()
    try:
        if order.get("retriesLogin"):
            retry_rejected_login()
        conf = import_airflow(settings, version)
        custom, environment, given = build_backends(for_task)
        server = build_backends(False)[0] if is_for_workers and not (handed or is_client) else None
    except Exception as error:
        say(kind="broken", failure=startup_failure(error, kwargs_setting), kwargsFrom=kwargs_setting.place)
        return None

    paths = given.get("connections_path") or ""
    folder = (paths if isinstance(paths, str) else paths[0]).strip("/")
    lookups = order.get("lookupsByFolder", {}).get(folder, order["lookups"])
    rows, database_error = (set(), None) if handed or is_client or "trial" in order else database_ids(conf)
    backends = [backend for backend in (custom, None if handed else environment) if backend]
    connections, hiding, env_vars = {}, {}, EnvVars(watch)
    guarded = is_guarded(custom, for_task)
    for kind, name in lookups:
        if kind == "env":
            say(kind="lookup", subject="env:" + name, asksApiServer=False, **env_vars.look_up(order["key"], name))
            continue
        watch.first_read, fallback, is_old, own = None, None, False, None
        if kind == "option":
            source, found, ignored = look_up_option(conf, settings, watch, name)
            is_old = has_old_option()
            # Without a stamp, as with the provider's class, only the dates tell what a process read at its start.
            if source == "vault" and not handed and (guarded is None or not stamps_options()):
                is_old = any(map(watch.is_written_after, start_times(("AIRFLOW_HOME", "AIRFLOW_CONFIG"))))
            # An Airflow 3 worker may leave the database's address and the Fernet key to the API server.
            asks_api = is_client and (custom is None or settings.place(*name.split(".", 1)) is None)
        else:
            source, found, ignored = look_up(backends, kind, name)
            asks_api = source == "none" and for_task and component in ("worker", "scheduler")
            if source == "none" and server:
                source, found, _ = look_up([server], kind, name)
            if (kind, name) in rows and source == "vault":
                hiding[kind, name] = found
            if (kind, name) in rows:
                source, fallback = "database" if source == "none" else source, "database"
            if ("AIRFLOW_CONN_" if kind == "connection" else "AIRFLOW_VAR_") + name.upper() in os.environ:
                fallback, own = "environment", digests_of(order["key"], kind, look_up([environment], kind, name)[1])
        is_fatal = guarded and is_guard_error(ignored)
        if is_fatal:
            source, found, asks_api = "none", None, False
        if kind == "connection" and found is not None:
            connections[name] = found
        say(
            kind="lookup",
            subject=kind + ":" + name,
            source=source,
            digests=digests_of(order["key"], kind, found),
            read=watch.first_read,
            failure=failure_of(ignored),
            fallback=fallback,
            inEnvironment=own,
            delivery="old" if is_old else None,
            isFatal=is_fatal or None,
            asksApiServer=asks_api,
        )
    writer = None if handed or "trial" in order else writer_state(component, watch)
    if writer and writer["state"] in ("on", "off") and "extension" not in order:
        # A connection that was saved in Airflow need not be declared.
        for kind, name in sorted(rows.difference(map(tuple, lookups))):
            if kind == "connection" and (found := look_up([custom], kind, name)[1]) is not None:
                hiding[kind, name] = found
    hidden_rows, comparison_error = differing_rows(conf, order["key"], hiding)
    changed = [] if handed else changed_files(settings, kwargs_setting)
    say(
        kind="airflow",
        airflow=version,
        provider=version_of("apache-airflow-providers-hashicorp"),
        folder=folder,
        databaseError=database_error or comparison_error,
        hiddenRows=hidden_rows,
        oldAlertCopies=old_alert_copies(),
        writer=writer,
        changedFiles=[file for file in changed if file != reloaded_file(custom)],
        teamRows=[f"{kind}:{name}" for kind, name in order.get("teamIds", []) if (kind, name) in rows],
        lostOptions=list(lost_options(conf, settings, custom, {name for _, name in lookups})),
        pythonPath=os.environ.get("PYTHONPATH", "") if "trial" in order else None,
        secretOptions=[name for _, name in lookups if tuple(name.split(".", 1)) in conf.sensitive_config_values],
        backend=dict(
            describe_backend(order, custom, given),
            isGuarded=guarded,
            isForWorkers=is_for_workers,
            backendFrom=settings.place(section, option),
            kwargsFrom=kwargs_setting.place,
        ),
    )
    return connections
