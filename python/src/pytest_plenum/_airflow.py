"""
Configures this process and its child processes to use only the test server.

This module never imports Airflow. Airflow may already be imported, with its secrets backends cached, or may be imported
later.
"""

import functools
import importlib.metadata
import importlib.util
import os
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from typing import Any

import pytest

from pytest_plenum._server import PlenumError

VALUES = ("AIRFLOW_CONN_", "AIRFLOW_VAR_")
SETTINGS = ("AIRFLOW__SECRETS__", "AIRFLOW__WORKERS__SECRETS_", "VAULT_", "BAO_", "PLENUM_CREDENTIALS")
PROVIDER = "apache-airflow-providers-hashicorp"


def is_imported_with_other_values() -> bool:
    configuration = sys.modules.get("airflow.configuration")
    if configuration is None:
        return False
    return bool(configuration.conf.get("secrets", "backend", fallback=None)) or any(
        name.startswith(VALUES) for name in os.environ
    )


@contextmanager
def reading_from(address: str, settings: Mapping[str, str]) -> Iterator[pytest.MonkeyPatch]:
    _require_provider()
    before = list(_cached_backends())
    try:
        with pytest.MonkeyPatch.context() as patch, _hidden_database(patch):
            _set_environment(patch, address, settings)
            _clear_sdk_caches()
            if configuration := sys.modules.get("airflow.configuration"):
                _cached_backends()[:] = configuration.initialize_secrets_backends()
            yield patch
    finally:
        _clear_sdk_caches()
        # Airflow reloads its backend settings when the list contains only its two default backends.
        _cached_backends()[:] = before or _cached_backends()[-2:]


def _require_provider() -> None:
    spec = importlib.util.find_spec("airflow")
    # A project folder that happens to be named `airflow` has no `spec.origin`.
    if spec is None or spec.origin is None:
        return
    try:
        importlib.metadata.distribution(PROVIDER)
    except importlib.metadata.PackageNotFoundError:
        raise PlenumError(f"Airflow cannot read Vault without its provider: pip install {PROVIDER}") from None


def _set_environment(patch: pytest.MonkeyPatch, address: str, settings: Mapping[str, str]) -> None:
    for name in [name for name in os.environ if name.startswith(VALUES + SETTINGS)]:
        patch.delenv(name)
    no_proxy = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
    variables = {
        **settings,
        # These two variables override airflow.cfg.
        "AIRFLOW__WORKERS__SECRETS_BACKEND": settings["AIRFLOW__SECRETS__BACKEND"],
        "AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS": settings["AIRFLOW__SECRETS__BACKEND_KWARGS"],
        "AIRFLOW__SECRETS__USE_CACHE": "False",
        # Without VAULT_ADDR, a client would use port 8200, where the developer's own Vault listens.
        "VAULT_ADDR": address,
        "no_proxy": "*" if no_proxy == "*" else ",".join(filter(None, [no_proxy, "127.0.0.1"])),
    }
    for name, value in variables.items():
        patch.setenv(name, value)


def _cached_backends() -> list[Any]:
    """Returns Airflow's cached list of backends. Modules import the list by name, so it must be changed in place."""
    return getattr(sys.modules.get("airflow.configuration"), "secrets_backend_list", [])


def _clear_sdk_caches() -> None:
    if clear := getattr(sys.modules.get("airflow.sdk.configuration"), "clear_secrets_backends_cache", None):
        clear()
    for name in ("airflow.secrets.cache", "airflow.sdk.execution_time.cache"):
        # Airflow 3's old module only forwards to the new one, with a warning.
        if (module := sys.modules.get(name)) and "SecretCache" in vars(module):
            module.SecretCache.reset()


@contextmanager
def _hidden_database(patch: pytest.MonkeyPatch) -> Iterator[None]:
    """
    Hides Airflow's database from the test, except for variables that the test itself has set. Airflow falls back to its
    database when Vault fails or lacks an ID, and that database may be the developer's own.
    """
    written: set[str] = set()

    def filter_reads(module: ModuleType) -> None:
        # With two hubs in use, as with `plenum_always`, the inner hub's filter replaces the outer hub's.
        get_variable = getattr(module.MetastoreBackend.get_variable, "unfiltered", module.MetastoreBackend.get_variable)

        def get_written(backend: object, key: str, *args: object, **kwargs: object) -> object:
            return get_variable(backend, key, *args, **kwargs) if key in written else None

        vars(get_written)["unfiltered"] = get_variable
        patch.setattr(module.MetastoreBackend, "get_variable", get_written)
        patch.setattr(module.MetastoreBackend, "get_connection", lambda *_, **__: None)

    def record_writes(module: ModuleType) -> None:
        set_variable = module.Variable.set

        @functools.wraps(set_variable)
        def recording(key: str, *args: object, **kwargs: object) -> object:
            result = set_variable(key, *args, **kwargs)
            written.add(key)
            return result

        patch.setattr(module.Variable, "set", staticmethod(recording))

    changes = {"airflow.secrets.metastore": filter_reads, "airflow.models.variable": record_writes}
    for name, change in changes.items():
        if name in sys.modules:
            change(sys.modules[name])
    hook = _AfterImport(changes)
    # Change the list in place, to preserve hooks that Airflow's imports add in the meantime.
    sys.meta_path.insert(0, hook)
    try:
        yield
    finally:
        sys.meta_path.remove(hook)


class _AfterImport:
    """An import hook that changes modules as soon as they are loaded."""

    def __init__(self, changes: Mapping[str, Callable[[ModuleType], None]]) -> None:
        self._changes = changes

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target) if name in self._changes else None
        if spec is None or spec.loader is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_change(module: ModuleType) -> None:
            execute(module)
            self._changes[name](module)

        vars(spec.loader)["exec_module"] = execute_and_change
        return spec
