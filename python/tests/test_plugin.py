"""The plugin without Airflow. It has to be installed, and `plenum` has to be on PATH."""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest

from pytest_plenum import Hub, PlenumError

HUB = Path(__file__).with_name("plenum.yaml")
USES_HUB = "def test_it(plenum_hub): pass"


def read(hub: Hub, path: str, token: str | None = None) -> Any:
    """Returns the data, or the status of the failure."""
    headers = {"X-Vault-Token": token or hub.env("ci")["VAULT_TOKEN"]}
    try:
        with urlopen(Request(f"{hub.address}/v1/secret/data/{path}", headers=headers)) as response:
            return json.load(response)["data"]["data"]
    except HTTPError as error:
        error.close()
        return error.code


def fake_plenum(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch, script: str | None) -> None:
    if script is not None:
        pytester.makefile("", plenum=f"#!/bin/sh\n{script}").chmod(0o755)
    monkeypatch.setenv("PATH", str(pytester.path))


@pytest.mark.parametrize("turn", [1, 2])
def test_each_test_gets_a_new_server(plenum_hub: Hub, turn: int) -> None:
    assert read(plenum_hub, "airflow/variables/region") == {"value": "north"}
    plenum_hub.set_variable("region", {"turn": turn})
    assert json.loads(read(plenum_hub, "airflow/variables/region")["value"]) == {"turn": turn}


@pytest.mark.plenum(env={"ORDERS_PASSWORD": "given"})
def test_a_test_gives_values(plenum_hub: Hub) -> None:
    assert read(plenum_hub, "airflow/connections/orders")["password"] == "given"
    plenum_hub.set_connection("new", {"conn_type": "http", "extra": {"a": 1}})
    assert read(plenum_hub, "airflow/connections/new") == {"conn_type": "http", "extra": {"a": 1}}
    plenum_hub.set_secret("projects/shop/keys", {"main": "ключ"})
    assert read(plenum_hub, "projects/shop/keys") == {"main": "ключ"}
    with pytest.raises(PlenumError, match="must start with a connection type"):
        plenum_hub.set_connection("new", "localhost")


@pytest.mark.plenum(env={"KEY_FILE": "{}"})
def test_environment_variables_follow_their_entries(plenum_hub: Hub, monkeypatch: pytest.MonkeyPatch) -> None:
    assert os.environ["DBT_ROLE"] == "placeholder-added-extra.role"
    file = Path(os.environ["KEY_FILE"])
    assert (file.suffix, file.read_text()) == (".json", "{}")
    monkeypatch.setenv("API_TOKEN", "own")
    plenum_hub.set_env("DBT_PASSWORD", "new")
    orders = read(plenum_hub, "airflow/connections/orders")
    assert (os.environ["DBT_PASSWORD"], orders["password"], orders["host"]) == ("new", "new", "orders.example.com")
    plenum_hub.set_connection("orders", "postgres://db")
    assert [os.environ.get(name) for name in ("DBT_PASSWORD", "EXEC_ONLY", "API_TOKEN")] == [None, None, "own"]
    with pytest.raises(PlenumError, match="gets no API_TOKN"):
        plenum_hub.set_env("API_TOKN", "x")


def test_environment_variables_at_import(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copy(HUB, pytester.path)
    monkeypatch.setenv("DBT_PASSWORD", "developer")
    pytester.makeini("[pytest]\nplenum_always = true\nplenum_values = values.json")
    pytester.makefile(".json", values='{"env_vars": {"API_TOKEN": "given"}}')
    pytester.makepyfile("""
        import os
        assert (os.environ["API_TOKEN"], os.environ["DBT_PASSWORD"]) == ("given", "placeholder-ORDERS_PASSWORD")
        def test_set(plenum_hub): plenum_hub.set_env("API_TOKEN", "other")
        def test_after(): assert os.environ["API_TOKEN"] == "given" and os.path.isfile(os.environ["KEY_FILE"])
    """)
    pytester.runpytest().assert_outcomes(passed=2)
    assert (os.environ["DBT_PASSWORD"], os.environ.get("API_TOKEN")) == ("developer", None)


def test_outages_clock_and_audit_log(plenum_hub: Hub) -> None:
    token = plenum_hub.env("project-shop")["VAULT_TOKEN"]
    with plenum_hub.outage(502):
        assert [read(plenum_hub, "projects/shop/keys", token) for _ in range(2)] == [502, 502]
    assert "main" in read(plenum_hub, "projects/shop/keys", token)
    assert [entry["request"]["path"] for entry in plenum_hub.audit_entries()] == ["secret/data/projects/shop/keys"]
    plenum_hub.advance("2h")
    assert read(plenum_hub, "projects/shop/keys", token) == 403


def test_the_environment_is_replaced_and_restored(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copy(HUB, pytester.path)
    for name in ("AIRFLOW_CONN_X", "VAULT_TOKEN", "AIRFLOW__SECRETS__BACKEND_KWARG__URL", "ORDERS_PASSWORD"):
        monkeypatch.setenv(name, "developer")
    pytester.makepyfile("""
        import os
        def own(): return [name for name, value in os.environ.items() if value == "developer"]
        def test_inside(plenum_hub):
            assert own() == ["ORDERS_PASSWORD"]
            assert plenum_hub.address in os.environ["AIRFLOW__SECRETS__BACKEND_KWARGS"]
        def test_after():
            assert len(own()) == 4 and "AIRFLOW__SECRETS__BACKEND" not in os.environ
    """)
    pytester.runpytest().assert_outcomes(passed=2)


def test_other_tests_need_no_plenum(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> None:
    fake_plenum(pytester, monkeypatch, ": > started")
    pytester.makepyfile("def test_it(): pass")
    pytester.runpytest().assert_outcomes(passed=1)
    assert not (pytester.path / "started").exists()


@pytest.mark.parametrize(
    ("script", "message"),
    [
        (None, "`plenum` is not on PATH*"),
        ("echo \"plenum: unknown command 'test'\" >&2; exit 2", "*plenum is too old*"),
        ("echo '{\"protocol\": 99}'", "*does not match this pytest-plenum*"),
        ("echo 'node: not found' >&2; exit 127", "node: not found"),
    ],
)
def test_an_unusable_plenum(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch, script: str | None, message: str
) -> None:
    fake_plenum(pytester, monkeypatch, script)
    pytester.makepyfile(USES_HUB)
    result = pytester.runpytest()
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines([message])
    pytester.makeini("[pytest]\nplenum_always = true")
    assert pytester.runpytest().ret == pytest.ExitCode.USAGE_ERROR


def test_an_unusable_hub_or_marker(pytester: pytest.Pytester) -> None:
    pytester.makefile(".yaml", invalid="version: 1\nhub: [", apart=f"{HUB.read_text()}teams: apart")
    pytester.makepyfile("""
        import pytest
        def test_none(plenum_hub): pass
        @pytest.mark.plenum(hub="invalid.yaml")
        def test_invalid(plenum_hub): pass
        @pytest.mark.plenum(hub="apart.yaml")
        def test_no_role(plenum_hub): pass
        @pytest.mark.plenum(hub="apart.yaml", role="ci")
        def test_wrong_role(plenum_hub): pass
        @pytest.mark.plenum(hub="apart.yaml", enf={})
        def test_typo(plenum_hub): pass
        @pytest.mark.plenum(hub="apart.yaml", role="team-shop")
        def test_team(plenum_hub): pass
    """)
    result = pytester.runpytest()
    result.assert_outcomes(errors=5, passed=1)
    result.stdout.fnmatch_lines(
        ["No plenum.yaml in *", "*invalid.yaml:2:*", "*team-shop*", "*set plenum_role*", "*not read with*", '*"enf"*']
    )


def test_an_unusable_file_of_values(pytester: pytest.Pytester) -> None:
    shutil.copy(HUB, pytester.path)
    pytester.makeini("[pytest]\nplenum_values = values.json")
    pytester.makefile(".json", values='{"conections": {}}')
    pytester.makepyfile(USES_HUB)
    pytester.runpytest().stdout.fnmatch_lines(['plenum_values: *values.json: *"conections"*'])


def test_a_server_that_dies_fails_its_test_only(pytester: pytest.Pytester) -> None:
    shutil.copy(HUB, pytester.path)
    pytester.makepyfile("""
        def test_dies(plenum_hub):
            plenum_hub._server._process.kill()
            plenum_hub._server._process.wait()
        def test_next(plenum_hub): pass
    """)
    result = pytester.runpytest()
    result.assert_outcomes(passed=2, errors=1)
    result.stdout.fnmatch_lines(["*teardown of test_dies*", "Plenum's test server has stopped: it was killed by*"])


def test_nothing_outlives_a_killed_pytest(pytester: pytest.Pytester) -> None:
    shutil.copy(HUB, pytester.path)
    pytester.makepyfile("""
        import os, pathlib, signal
        def test_it(plenum_hub):
            pathlib.Path("pid").write_text(str(plenum_hub._server._process.pid))
            os.kill(os.getpid(), signal.SIGKILL)
    """)
    assert subprocess.run([sys.executable, "-m", "pytest"], check=False).returncode == -signal.SIGKILL
    command = ["ps", "-o", "stat=", "-p", (pytester.path / "pid").read_text()]
    deadline = time.monotonic() + 60
    while subprocess.run(command, capture_output=True, check=False).stdout.strip()[:1] not in (b"", b"Z"):
        assert time.monotonic() < deadline
        time.sleep(0.1)


def test_xdist_workers_have_their_own_servers(pytester: pytest.Pytester) -> None:
    shutil.copy(HUB, pytester.path)
    pytester.makepyfile("""
        import pathlib
        def test_it(plenum_hub):
            pathlib.Path(f"server-{plenum_hub._server._process.pid}").touch()
    """)
    pytester.runpytest_subprocess("-n2", "--dist=each").assert_outcomes(passed=2)
    assert len([name for name in os.listdir(pytester.path) if name.startswith("server-")]) == 2
