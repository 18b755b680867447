"""A backend that wraps VaultBackend, and has a variable of its own."""

from airflow.providers.hashicorp.secrets.vault import VaultBackend
from airflow.secrets import BaseSecretsBackend


class Wrapper(BaseSecretsBackend):
    def __init__(self, **kwargs):
        self.vault = VaultBackend(**kwargs)

    def get_connection(self, conn_id):
        return self.vault.get_connection(conn_id)

    def get_variable(self, key):
        return "its own" if key == "region" else self.vault.get_variable(key)
