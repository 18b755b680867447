"""One request for connections or variables, and its access to Vault."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from airflow.api_fastapi.core_api.datamodels.connections import ConnectionResponse
from airflow.models.connection import Connection
from airflow.models.variable import Variable

from ..client import Denied
from ..writer.decide import Entry, Refusal, is_path, is_valid_id
from ..writer.fields import Data
from ..writer.save import open_vault
from ..writer.vault import Vault
from .masks import shown_connection, shown_variable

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


def open_view(settings: Mapping[str, Any], kind: Kind) -> Vault | None:
    """Returns None if the login or the role's policy is not ready. Raises Unavailable."""
    if "view" not in settings:
        return None
    try:
        vault = open_vault(settings, kind.name)
        # The policy of an earlier release stays until an operator applies the hub.
        vault.send(
            "get", "detailed-metadata", f"{vault.folders['variable']}/plenum-view-check", params={"list": "true"}
        )
    except (Refusal, Denied):
        return None
    return vault


def is_in_vault(entry: Entry | None) -> bool:
    """Whether Vault decides what a task gets."""
    return entry is not None and (entry.data is not None or entry.is_revoked)


@dataclass(frozen=True)
class Call:
    kind: Kind
    settings: Mapping[str, Any]
    vault: Vault
    user: Any
    endpoint: Callable[..., Any]
    arguments: Mapping[str, Any]

    def airflow(self, **replaced: Any) -> Any:
        return self.endpoint(**{**self.arguments, **replaced})

    def read(self, ids: Iterable[str], *, to_change: bool = False) -> dict[str, Entry]:
        """A variable is shown without its value, so that is read only to change it."""

        def read_one(name: str) -> Entry:
            if self.kind is VARIABLES:
                return self.vault.read(name, with_value=to_change and self.settings["view"]["editsVariables"])
            return self.vault.read(name) if to_change else self.vault.read_value(name)

        names = list(filter(self.kind.fits_vault, ids))
        with ThreadPoolExecutor(PARALLEL_REQUESTS, thread_name_prefix="plenum") as pool:
            return dict(zip(names, pool.map(read_one, names), strict=True))

    def shown(self, name: str, entry: Entry) -> Data:
        """Returns the row that stands for an entry."""
        if self.kind is VARIABLES:
            return shown_variable(name, entry)
        data = entry.data or {}
        if uri := data.get("conn_uri"):
            data = _fields_of(uri)
        row = shown_connection(name, data, self.settings["view"]["plainKeys"].split(), is_revoked=entry.is_revoked)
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
