"""The pytest plugin. It starts and changes nothing until a test requests `plenum_hub`, or `plenum_always` is set."""

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from pytest_plenum import _airflow
from pytest_plenum._env_vars import EnvVars
from pytest_plenum._hub import Hub
from pytest_plenum._server import PlenumError, Server


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("plenum_hub", "plenum.yaml or its folder (default: the nearest one above the test)")
    parser.addini("plenum_role", "the role that Airflow reads with, such as team-trading", default="airflow")
    parser.addini("plenum_values", "a JSON file with connections, variables, env_vars and kv for every test")
    parser.addini("plenum_always", "also use a test hub during collection and in all tests", type="bool", default=False)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "plenum(hub, role, env, files): options for the plenum_hub fixture")


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Runs before any conftest.py or test module can import Airflow or a DAG."""
    if not early_config.getini("plenum_always"):
        return
    stack = ExitStack()
    early_config.add_cleanup(stack.close)
    try:
        server = stack.enter_context(closing(Server()))
        stack.enter_context(_open_hub(server, early_config, early_config.rootpath, {}))
    except PlenumError as error:
        raise pytest.UsageError(f"plenum_always: {error}") from None


@pytest.fixture
def plenum_hub(request: pytest.FixtureRequest, _plenum_server: Callable[[], Server]) -> Iterator[Hub]:
    """The hub defined in plenum.yaml, on a new server with placeholder values. Airflow reads from it in the test."""
    if not request.config.getini("plenum_always") and _airflow.is_imported_with_other_values():
        request.node.warn(pytest.PytestWarning(IMPORTED_EARLY))
    markers = reversed(list(request.node.iter_markers("plenum")))
    options = {name: value for marker in markers for name, value in _keywords(marker).items()}
    try:
        with _open_hub(_plenum_server(), request.config, request.path.parent, options) as hub:
            yield hub
        return
    except PlenumError as error:
        message = str(error)
    pytest.fail(message, pytrace=False)


IMPORTED_EARLY = (
    "Airflow was imported with your own secrets backend or AIRFLOW_CONN_/AIRFLOW_VAR_ variables. This test does not use"
    " them, but code that ran at import may have. Set `plenum_always = true` in pytest's configuration to prevent that."
)


@pytest.fixture(scope="session")
def _plenum_server() -> Iterator[Callable[[], Server]]:
    """One process serves all tests of a session or xdist worker. If it dies, the next test starts a new process."""
    servers: list[Server] = []

    def running() -> Server:
        if not servers or not servers[-1].is_running:
            servers.append(Server())
        return servers[-1]

    yield running
    for server in servers:
        server.close()


def _keywords(marker: pytest.Mark) -> Mapping[str, object]:
    if marker.args:
        pytest.fail("The plenum marker takes only keywords: hub, role, env, files", pytrace=False)
    return marker.kwargs


@contextmanager
def _open_hub(server: Server, config: pytest.Config, near: Path, options: Mapping[str, Any]) -> Iterator[Hub]:
    values = dict(options)
    role = str(values.pop("role", config.getini("plenum_role")))
    path = values.pop("hub", config.getini("plenum_hub"))
    folder = config.inipath.parent if config.inipath else config.rootpath
    address = server.call("start", {**values, "hub": str(folder / str(path) if path else _nearest_hub(near))})
    if file := config.getini("plenum_values"):
        _put_values(server, folder / file)
    try:
        settings = server.call("env", role)
    except PlenumError as error:
        raise PlenumError(f"{error}\nChoose the role that Airflow reads with: set plenum_role.") from None
    if "AIRFLOW__SECRETS__BACKEND" not in settings:
        raise PlenumError(f"Airflow does not read with the role {role}: use airflow, or team-NAME if teams are apart.")
    with _airflow.reading_from(address, settings) as patch, TemporaryDirectory(prefix="plenum-") as files:
        env_vars = EnvVars(server, role, patch, Path(files))
        env_vars.update()
        hub = Hub(server, address, env_vars)
        for name, value in values.get("env", {}).items():
            if name in env_vars.values:
                hub.set_env(name, value)
        yield hub
    # This call fails if the server has died. Airflow alone would only report an undefined ID.
    server.call("stop")


def _put_values(server: Server, file: Path) -> None:
    try:
        server.call("put", json.loads(file.read_bytes()))
    except (OSError, ValueError, PlenumError) as error:
        raise PlenumError(f"plenum_values: {file}: {error}") from None


def _nearest_hub(start: Path) -> Path:
    for folder in (start, *start.parents):
        if (folder / "plenum.yaml").is_file():
            return folder
    raise PlenumError(f"No plenum.yaml in {start} or above it. Set plenum_hub in pytest's configuration.")
