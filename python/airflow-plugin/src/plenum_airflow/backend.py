"""
The provider's secrets backend, changed so that a lookup returns Vault's answer or fails.

Airflow builds the backend while it imports its configuration, so the constructor uses no models. It uses the
network only in a DAG processor that is starting, and to read the entries for alerts.
"""

from __future__ import annotations

import functools
import os
from typing import Any, Callable

from airflow.providers.hashicorp.secrets.vault import VaultBackend as ProviderBackend
from airflow.secrets.environment_variables import EnvironmentVariablesBackend

from . import row_events  # noqa: F401 - it listens to SQLAlchemy's events.
from .alert_copies import ASKING, answer_task, copy_of, from_api_server, keep_copies, listed_as, value_of
from .alerts import is_handling_failure
from .client import Client, Denied
from .config import IS_IN_POD, POD_ZIP, KwargsFile, is_health_check, setting
from .dag_processor import wait_at_start
from .guard import end_as_missing, failure
from .hidden_writes import check_task_write
from .own_login import is_undeclared
from .retry import Unavailable, with_retries
from .spellings import other_spelling
from .stamp import leave_stamp

# Airflow builds a new backend each time that it reads a `_secret` option, which its API server does for every task.
_options: dict[str, Any] = {}

# Airflow reads every option when it starts, but a health check uses only these.
FOR_HEALTH_CHECKS = (
    ("database", "sql_alchemy_conn_secret"),
    ("core", "sql_alchemy_conn_secret"),
    ("celery", "broker_url_secret"),
    ("celery", "result_backend_secret"),
)


def _guarded(kind: str) -> Callable[..., Any]:
    # Airflow passes `team_name` only if the signature has it, which depends on the provider's version.
    @functools.wraps(getattr(ProviderBackend, "get_" + kind))
    def look_up(self: VaultBackend, *args: Any, **kwargs: Any) -> Any:
        name = args[0] if args else kwargs.get("conn_id", kwargs.get("key"))
        rest = {key: value for key, value in kwargs.items() if key not in ("conn_id", "key")}
        if kind != "config" and str(name).startswith(ASKING):
            return answer_task(self, kind, str(name), **rest)

        def read(spelling: Any) -> Any:
            try:
                return getattr(ProviderBackend, "get_" + kind)(self, spelling, *args[1:], **rest)
            except Denied:
                if is_undeclared(kind, spelling):
                    return None
                raise

        def attempt() -> Any:
            self._reload()
            found = read(name)
            other = other_spelling(kind, name) if found is None else None
            if other is None:
                return found
            found = read(other)
            if found is not None and kind == "connection":
                found.conn_id = name
            return found

        try:
            found = with_retries(attempt)
        except Exception as error:  # noqa: BLE001 - the text of any other error may quote the value.
            is_ours = isinstance(error, (Denied, Unavailable))
            why = error if is_ours else f"reading its entry in Vault raised {type(error).__name__}"
            text = f"cannot look up the {kind} {name!r}: {why}"
            if kind != "config" and isinstance(error, Unavailable) and is_handling_failure():
                return self._for_alert(text, kind, str(name), **rest)
            raise failure(f"{text}. Run `plenum verify`") from None
        if kind == "variable" and found is not None:
            check_task_write(str(name), found)
        return found

    return look_up


class VaultBackend(ProviderBackend):  # type: ignore[misc]
    get_connection = _guarded("connection")
    get_variable = _guarded("variable")
    _read_config = _guarded("config")

    def __init__(self, **kwargs: Any) -> None:
        self._configure(kwargs)
        self.kwargs_file = KwargsFile(kwargs)
        # From now on the kwargs command must not wait for Vault, or it would block tasks and servers without a limit.
        os.environ["PLENUM_HAS_BACKEND"] = "1"
        _export_package()
        wait_at_start(self._outage)
        keep_copies(self)

    def get_config(self, key: str) -> Any:
        if is_health_check() and all(setting(*option) != key for option in FOR_HEALTH_CHECKS):
            return None
        place = repr([key, *map(self._kwargs.get, ("url", "namespace", "mount_point", "config_path"))])
        if place not in _options:
            value = self._read_config(key)
            if value is None:
                return None
            _options[place] = value
            leave_stamp("plenum_options", __file__, {place: str(value)})
        return _options[place]

    def _for_alert(self, problem: str, kind: str, name: str, **rest: Any) -> Any:
        """Reads the environment itself: if Airflow went on to do that, its database would be next."""
        copy, environment = copy_of(self, kind, name), EnvironmentVariablesBackend()
        prefix, read = ("VAR", environment.get_variable) if kind == "variable" else ("CONN", environment.get_conn_value)
        try:
            found = value_of(self, kind, name, copy)
            if found is None and (text := read(name, **rest)):
                found = text if kind == "variable" else self.deserialize_connection(name, text)
            # If Vault had no such entry, the API server can only add a variable's row.
            if found is None and (copy is None or kind == "variable"):
                found = from_api_server(kind, name)
        except Exception as error:  # noqa: BLE001 - its text may quote the value.
            sources = f"its copy or AIRFLOW_{prefix}_{name.upper()}"
            raise failure(f"{problem}, and reading {sources} raised {type(error).__name__}") from None
        if found is not None:
            self.log.warning("plenum: %s. Using the value that is kept for alerts", problem)
        elif kind == "variable" and copy == {}:
            # Vault had no such variable, so its row or the caller's default is the right answer.
            end_as_missing(name)
        else:
            advice = f"store it in Vault and run `plenum add alert {listed_as(kind, name)}`"
            raise failure(f"{problem}. To send alerts during an outage, {advice}", for_alert=True) from None
        return found

    def _outage(self) -> str | None:
        self._reload()
        client: Client = self.vault_client
        return client.outage()

    def _configure(self, kwargs: dict[str, Any]) -> None:
        provider = ProviderBackend(**kwargs)
        # One update, so that no other thread sees the provider's client.
        self.__dict__.update({**vars(provider), "vault_client": Client(provider.vault_client), "_kwargs": kwargs})

    def _reload(self) -> None:
        kwargs = self.kwargs_file.read()
        if kwargs and kwargs != self._kwargs:
            self._configure(kwargs)


def _export_package() -> None:
    """A task's virtualenv inherits the setting that names this class, and cannot import Airflow without it."""
    # Only the wheel has the folder `exported`. A copy in a credential folder is on PYTHONPATH already.
    folder = POD_ZIP if IS_IN_POD else os.path.join(os.path.dirname(__file__), "exported")
    path = os.environ.get("PYTHONPATH", "")
    if folder not in path.split(os.pathsep) and os.path.exists(folder):
        os.environ["PYTHONPATH"] = path + os.pathsep + folder if path else folder
