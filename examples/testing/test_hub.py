import hvac
import pytest
from airflow.exceptions import AirflowNotFoundException
from airflow.hooks.base import BaseHook
from airflow.models import Variable


def test_values_are_placeholders(plenum_hub):
    connection = BaseHook.get_connection("project_trading_broker")
    assert connection.host == "https://broker.example.com"
    assert connection.password == "placeholder-BROKER_PASSWORD"
    assert Variable.get("project_trading_symbols") == "AAPL,MSFT,NVDA"


def test_with_a_local_database(plenum_hub):
    plenum_hub.set_connection("project_trading_orders", "postgres://test:test@127.0.0.1:5432/orders")
    assert BaseHook.get_connection("project_trading_orders").host == "127.0.0.1"


def test_during_an_outage(plenum_hub):
    with plenum_hub.outage(), pytest.raises(AirflowNotFoundException):
        BaseHook.get_connection("project_trading_broker")


def test_a_service_reads_its_own_secrets_and_no_others(plenum_hub):
    env = plenum_hub.env("project-trading")
    read = hvac.Client(url=env["VAULT_ADDR"], token=env["VAULT_TOKEN"]).secrets.kv.v2.read_secret_version
    assert "key" in read("projects/trading/exchange", raise_on_deleted_version=True)["data"]["data"]
    with pytest.raises(hvac.exceptions.Forbidden):
        read("projects/analytics/dashboards", raise_on_deleted_version=True)
