"""The value of the `plenum_hub` fixture."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from pytest_plenum._env_vars import EnvVars
from pytest_plenum._server import PlenumError, Server


class Hub:
    """The hub defined in plenum.yaml, on a server that only this test uses."""

    def __init__(self, server: Server, address: str, env_vars: EnvVars) -> None:
        self._server, self._env_vars = server, env_vars
        self.address = address
        """The URL of the server."""

    def set_connection(self, conn_id: str, connection: str | Mapping[str, object]) -> None:
        """Adds or replaces a connection: a URI, or Airflow's fields such as `conn_type`, `host` and `extra`."""
        value = connection if isinstance(connection, str) else dict(connection)
        self._put({"connections": {conn_id: value}})

    def set_variable(self, key: str, value: object) -> None:
        """Adds or replaces a variable. A value that is not a string is stored as JSON."""
        self._put({"variables": {key: value}})

    def set_secret(self, path: str, fields: Mapping[str, object]) -> None:
        """Adds or replaces the secret at a path under the mount, such as `projects/trading/exchange`."""
        self._put({"kv": {path: dict(fields)}})

    def set_env(self, name: str, value: str) -> None:
        """Sets a variable under `env_vars`, in `os.environ` and in its entry. With `as: file`, pass the content."""
        if name not in self._env_vars.values:
            raise PlenumError(f"Airflow's role gets no {name} from env_vars. List it there, or use monkeypatch.setenv.")
        self._put({"env_vars": {name: value}}, name)

    def _put(self, values: Mapping[str, object], name: str | None = None) -> None:
        self._server.call("put", values)
        self._env_vars.update(name)

    def env(self, role: str) -> dict[str, str]:
        """
        Returns environment variables for a role: Airflow's settings for `airflow`, or VAULT_ADDR and VAULT_TOKEN for
        `project-X`.
        """
        return dict(self._server.call("env", role))

    @contextmanager
    def outage(self, status: int = 503, path: str = "*") -> Iterator[None]:
        """Makes requests fail with this status. `path` is relative to `/v1/` and may end in `*`."""
        outage = self._server.call("startOutage", {"status": status, "path": path})
        try:
            yield
        finally:
            self._server.call("endOutage", outage)

    def advance(self, duration: str) -> None:
        """Moves the server's clock forward, for example by `90s` or `2h`, so that tokens expire."""
        self._server.call("advance", duration)

    def audit_entries(self, path: str = "*") -> list[dict[str, Any]]:
        """Returns the response entries that this test has produced in Vault's audit log."""
        return list(self._server.call("auditEntries", {"path": path, "type": "response"}))
