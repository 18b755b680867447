"""Prints the login parameters that the Snowflake and AWS hooks build for two connections. Connects to nothing."""

import base64
import json
import sys
from unittest.mock import MagicMock

# The providers are installed without their SDKs, which building the parameters does not use.
for name in ("botocore", "botocore.config", "botocore.exceptions"):
    sys.modules[name] = MagicMock()

from airflow.providers.amazon.aws.utils.connection_wrapper import AwsConnectionWrapper
from airflow.providers.snowflake.hooks.snowflake import SnowflakeHook

snowflake = SnowflakeHook(snowflake_conn_id="snow")._get_conn_params()
aws = AwsConnectionWrapper(conn=SnowflakeHook.get_connection("lake"))
print(
    json.dumps(
        {
            "user": snowflake["user"],
            "database": snowflake["database"],
            "password": snowflake.get("password"),
            "key": base64.b64encode(snowflake["private_key"]).decode(),
            "role": aws.role_arn,
            "method": aws.assume_role_method,
        }
    )
)
