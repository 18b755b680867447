"""One request for connections or variables, and its access to Vault."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from airflow.api_fastapi.core_api.datamodels.connections import ConnectionResponse
from airflow.models.connection import Connection
from airflow.models.variable import Variable

from ..viewer import open_viewer, team_prefixes
from ..writer.decide import Entry, Refusal, is_path, is_valid_id
from ..writer.fields import Data
from ..writer.save import open_vault
from ..writer.vault import Vault
from .masks import described_connection, shown_connection, shown_variable

PARALLEL_REQUESTS = 4


@dataclass(frozen=True)
class Kind:
    name: str
    model: Any
    column: str
    parameter: str
    field: str
    """The last three name the ID in a row, in a route's path and in a request's body."""
    fits_vault: Callable[[str], bool]


CONNECTIONS = Kind("connection", Connection, "conn_id", "connection_id", "connection_id", is_valid_id)
VARIABLES = Kind("variable", Variable, "key", "variable_key", "key", is_path)


def is_in_vault(entry: Entry | None) -> bool:
    """Whether Vault decides what a task gets."""
    return entry is not None and (entry.data is not None or entry.is_revoked)


@dataclass(frozen=True)
class Call:
    kind: Kind
    settings: Mapping[str, Any]
    """The content of plugin.json."""
    user: Any
    endpoint: Callable[..., Any]
    arguments: Mapping[str, Any]
    teams_of: dict[str, list[str]] = field(default_factory=dict)
    """The folders in which a listing has found each ID."""

    @property
    def view(self) -> Any:
        return self.settings["view"]

    @property
    def may_write(self) -> bool:
        writer = self.settings.get("writer")
        return writer is not None and (self.kind is CONNECTIONS or writer["editsVariables"])

    @cached_property
    def viewer(self) -> Vault:
        return open_viewer(self.view, self.kind.name)

    @cached_property
    def writer(self) -> Vault:
        return open_vault(self.settings["writer"], self.kind.name)

    @cached_property
    def shows_fields(self) -> bool:
        """A variable is shown without its value. So is a connection, unless the API server has the writing login."""
        with suppress(Refusal):
            return self.kind is CONNECTIONS and self.may_write and self.writer is not None
        return False

    def airflow(self, **replaced: Any) -> Any:
        return self.endpoint(**{**self.arguments, **replaced})

    def read(self, ids: Iterable[str], *, to_change: bool = False) -> dict[str, Entry]:
        def read_one(name: str) -> Entry:
            if to_change and self.may_write:
                return self.writer.read(name)
            if self.shows_fields:
                return self.writer.read_value(name)
            found = [self.viewer.describe(team + name) for team in self.teams_of.get(name, team_prefixes(self.view))]
            return min(found, key=lambda one: (one.data is None, "plenum-copy-of" in one.marks))

        names = list(filter(self.kind.fits_vault, ids))
        with ThreadPoolExecutor(PARALLEL_REQUESTS, thread_name_prefix="plenum") as pool:
            return dict(zip(names, pool.map(read_one, names), strict=True))

    def shown(self, name: str, entry: Entry) -> Data:
        """Returns the row that stands for an entry."""
        if self.kind is VARIABLES:
            return shown_variable(name, entry, is_read_only=not self.may_write)
        if not self.shows_fields:
            return described_connection(name, entry)
        data = entry.data or {}
        if uri := data.get("conn_uri"):
            data = _fields_of(uri)
        row = shown_connection(name, data, self.settings["writer"]["plainKeys"].split(), is_revoked=entry.is_revoked)
        # An edit is compared with this row, so it needs Airflow's masks too.
        return {**row, "extra": ConnectionResponse.model_validate(row).extra}


def _fields_of(uri: Any) -> Data:
    try:
        parsed = Connection(uri=uri)
    except Exception:  # noqa: BLE001 - its text may quote the value.
        return {"description": "Airflow cannot read this entry's URI."}
    return {
        name: getattr(parsed, name) for name in ("conn_type", "host", "login", "password", "schema", "port", "extra")
    }
