"""Reads a service secret with the project's role instead of Airflow's.

Airflow's role can read connections and variables. Service secrets are stored under ``projects/<name>/`` in Vault.
To read them, this code logs in with the project's AppRole, which has access only to that folder.

    python project_secret.py trading exchange    # prints the field names; needs VAULT_ADDR
"""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

CREDENTIALS = Path(__file__).resolve().parents[1] / ".plenum" / "credentials"


def read_project_secret(project: str, name: str) -> dict[str, str]:
    """Returns the fields of ``projects/<project>/<name>``. Call this inside a task, never at the top level."""
    folder = CREDENTIALS / os.environ.get("PLENUM_ENVIRONMENT", "dev") / f"project-{project}"
    if not folder.is_dir():
        _skip(f"{folder} does not exist: this task needs the credentials of project {project}")

    import hvac

    client = hvac.Client(url=_vault_address())
    client.auth.approle.login(
        role_id=(folder / "role_id").read_text().strip(),
        secret_id=(folder / "secret_id").read_text().strip(),
    )
    response = client.secrets.kv.v2.read_secret_version(
        mount_point="secret", path=f"projects/{project}/{name}", raise_on_deleted_version=True
    )
    return response["data"]["data"]


def _skip(reason: str) -> None:
    """Skips the task. An Airflow container has only Airflow's credentials, so it cannot read service secrets."""
    try:  # Airflow 3
        from airflow.sdk.exceptions import AirflowSkipException
    except ImportError:  # Airflow 2
        from airflow.exceptions import AirflowSkipException
    raise AirflowSkipException(reason)


def _vault_address() -> str:
    """Returns VAULT_ADDR if it is set, or else the address that Airflow's secrets backend uses."""
    if address := os.environ.get("VAULT_ADDR"):
        return address
    from airflow.configuration import conf

    return json.loads(conf.get("secrets", "backend_kwargs"))["url"]


if __name__ == "__main__":
    print(*sorted(read_project_secret(*sys.argv[1:3])))
