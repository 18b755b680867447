"""Keeps the variables under `env_vars` in `os.environ`, with the test server's values."""

from pathlib import Path

import pytest

from pytest_plenum._server import Server


class EnvVars:
    def __init__(self, server: Server, role: str, patch: pytest.MonkeyPatch, folder: Path) -> None:
        self._server, self._role, self._patch, self._folder = server, role, patch, folder
        self.values: dict[str, str | None] = {}

    def update(self, forced: str | None = None) -> None:
        """Sets only `forced` and what changed on the server, so that a test's own `monkeypatch.setenv` stays."""
        for name, variable in self._server.call("envVars", self._role).items():
            value = variable["value"]
            if name != forced and (name, value) in self.values.items():
                continue
            self.values[name] = value
            if value is None:
                self._patch.delenv(name, raising=False)
            else:
                self._patch.setenv(name, self._write(name, value) if variable["isFile"] else value)

    def _write(self, name: str, text: str) -> str:
        # Google's hook rejects a key file with another ending.
        file = self._folder / (name + (".json" if text.lstrip().startswith("{") else ""))
        file.write_bytes(text.encode())
        return str(file)
