"""Reads a JSON list of connections, and prints for each one why its hook cannot use it, or null."""

import json
import os
import sys
from unittest.mock import MagicMock

import airflow.providers.snowflake.hooks
from airflow.sdk import BaseHook, Connection
from airflow.sdk._shared.secrets_masker import reset_secrets_masker

if "PYTHONPATH" in os.environ:
    airflow.providers.snowflake.hooks.__path__ = [os.environ["PYTHONPATH"] + "/airflow/providers/snowflake/hooks"]
    sys.modules.pop("airflow.providers.snowflake.hooks.snowflake", None)
    sys.modules["snowflake.sqlalchemy"] = MagicMock()

# Google's hook imports API clients that play no part in loading a key.
for name in (
    "google_auth_httplib2",
    "gcloud.aio.auth.token",
    "google.api_core.client_options",
    "google.api_core.exceptions",
    "googleapiclient",
    "googleapiclient.errors",
    "googleapiclient.http",
    "airflow.providers.google.cloud._internal_client.secret_manager_client",
):
    sys.modules[name] = MagicMock()


def snowflake(conn_id):
    from airflow.providers.snowflake.hooks.snowflake import SnowflakeHook

    params = SnowflakeHook(conn_id)._get_conn_params
    params = params() if callable(params) else params
    assert params["account"], "no account"
    dict(params["session_parameters"] or {})


def ssh(conn_id):
    from airflow.providers.ssh.hooks.ssh import SSHHook

    assert SSHHook(conn_id).pkey


def google_cloud_platform(conn_id):
    from airflow.providers.google.common.hooks.base_google import GoogleBaseHook

    GoogleBaseHook(conn_id).get_credentials().sign_bytes(b"text")


def aws(conn_id):
    from airflow.providers.amazon.aws.hooks.base_aws import AwsBaseHook

    config = AwsBaseHook(conn_id).conn_config
    config.get_service_config("s3")
    dict(config.assume_role_kwargs)
    assert config.aws_access_key_id and config.aws_secret_access_key, "no access key"


def slack(conn_id):
    from airflow.providers.slack.hooks.slack import SlackHook

    SlackHook(slack_conn_id=conn_id).get_conn()


def slackwebhook(conn_id):
    from airflow.providers.slack.hooks.slack_webhook import SlackWebhookHook

    SlackWebhookHook(slack_webhook_conn_id=conn_id).get_conn()


failures = []
for connection in json.load(sys.stdin):
    # Airflow's log masker gets slower with each secret that it has seen.
    reset_secrets_masker()
    BaseHook.get_connection = MagicMock(return_value=Connection.from_json(json.dumps(connection), "c"))
    try:
        globals()[connection["conn_type"]]("c")
        failures.append(None)
    except Exception as error:
        failures.append(repr(error)[:200])
print(json.dumps(failures))
