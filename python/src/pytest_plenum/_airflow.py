"""
Points this process, and the programs that it starts, at a test server, and at nothing else.

Airflow is never imported here. It may have been imported before, with its secrets backends cached, or may be later.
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
def reading_from(address: str, settings: Mapping[str, str]) -> Iterator[None]:
    _require_provider()
    before = list(_cached_backends())
    try:
        with pytest.MonkeyPatch.context() as patch, _hidden_database(patch):
            _set_environment(patch, address, settings)
            _clear_sdk_caches()
            if configuration := sys.modules.get("airflow.configuration"):
                _cached_backends()[:] = configuration.initialize_secrets_backends()
            yield
    finally:
        _clear_sdk_caches()
        # With only its two default backends in the list, Airflow reads its settings again.
        _cached_backends()[:] = before or _cached_backends()[-2:]


def _require_provider() -> None:
    spec = importlib.util.find_spec("airflow")
    # A project's own folder named `airflow` has no origin.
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
        # These two override airflow.cfg.
        "AIRFLOW__WORKERS__SECRETS_BACKEND": settings["AIRFLOW__SECRETS__BACKEND"],
        "AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS": settings["AIRFLOW__SECRETS__BACKEND_KWARGS"],
        "AIRFLOW__SECRETS__USE_CACHE": "False",
        # Without it, a client would use port 8200, where the developer's own Vault listens.
        "VAULT_ADDR": address,
        "no_proxy": "*" if no_proxy == "*" else ",".join(filter(None, [no_proxy, "127.0.0.1"])),
    }
    for name, value in variables.items():
        patch.setenv(name, value)


def _cached_backends() -> list[Any]:
    """Airflow's own list. Modules import it by name, so it has to be changed in place."""
    return getattr(sys.modules.get("airflow.configuration"), "secrets_backend_list", [])


def _clear_sdk_caches() -> None:
    if clear := getattr(sys.modules.get("airflow.sdk.configuration"), "clear_secrets_backends_cache", None):
        clear()
    for name in ("airflow.secrets.cache", "airflow.sdk.execution_time.cache"):
        if module := sys.modules.get(name):
            module.SecretCache.reset()


@contextmanager
def _hidden_database(patch: pytest.MonkeyPatch) -> Iterator[None]:
    """
    Airflow reads its database when Vault lacks an id or fails, and that database may be the developer's. A test sees
    only the variables in it that it has set itself.
    """
    written: set[str] = set()

    def filter_reads(module: ModuleType) -> None:
        # With two hubs in use, as with `plenum_always`, the inner one replaces the outer one's filter.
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
    # Changed in place, because hooks that Airflow's imports add meanwhile have to stay.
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
