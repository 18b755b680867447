"""The plugin's requests to Vault. They raise Denied, Unavailable or Refusal."""

from __future__ import annotations

import base64
import json
import os
import time
from contextlib import suppress
from typing import Any
from urllib.parse import quote

from airflow.providers.hashicorp.secrets.vault import VaultBackend
from hvac import exceptions

from ..client import Client, Denied, is_absent
from ..hang_up import is_hang_up
from ..records import items, parse_record, record
from ..timestamps import is_live, unix_ms
from .decide import Entry, Refusal
from .fields import Data
from .marks import Marks

MAX_CHANGES, ATTEMPTS = 100, 3


class Conflict(Exception):
    """Another writer changed the path first."""


def _request(vault: Any, method: str, url: str, more: dict[str, Any]) -> Any:
    """Repeats a read once, because a load balancer may close an idle connection just as it is reused."""
    try:
        return vault.adapter.request(method, url, **more)
    except OSError as error:
        if method != "get" or not is_hang_up(error):
            raise
    return vault.adapter.request(method, url, **more)


class Vault:
    """The entries of one kind."""

    def __init__(self, kwargs: dict[str, Any], hub: str, kind: str) -> None:
        self._client = Client(VaultBackend(**kwargs).vault_client)
        self.mount, self.records = kwargs["mount_point"], f"plenum/{hub}"
        self.folder: str = kwargs[f"{kind}s_path"]

    def describe(self, name: str) -> Entry:
        """Reads only metadata. An entry that exists has empty data."""
        metadata = self.send("get", "metadata", f"{self.folder}/{name}") or {"current_version": 0}
        marks = metadata.get("custom_metadata") or {}
        data: Data | None = {} if is_live(metadata, time.time() * 1000) else None
        return Entry(metadata["current_version"], marks, data, versions=metadata.get("versions") or {})

    def read(self, name: str) -> Entry:
        described, entry = self.describe(name), self.read_value(name)
        version = entry.version or described.version
        return Entry(version, described.marks, entry.data, entry.is_revoked, described.versions)

    def read_value(self, name: str, version: int = 0) -> Entry:
        """Takes one request, and returns no marks."""
        try:
            found = self.send("get", "data", f"{self.folder}/{name}", params={"version": version} if version else {})
        except Denied:
            # `plenum revoke` denies only the value.
            return Entry(0, {}, None, is_revoked=True)
        return Entry(found["metadata"]["version"], {}, found["data"]) if found else Entry(0, {}, None)

    def write(self, name: str, data: Data | None, over: int) -> tuple[int, int]:
        """Replaces or deletes version `over`. Returns the version that was written or deleted, and the time."""
        path = f"{self.folder}/{name}"
        if data is not None:
            written = self.send("post", "data", path, json={"data": data, "options": {"cas": over}})
            return written["version"], unix_ms(written["created_time"])
        self.send("post", "delete", path, json={"versions": [over]})
        metadata = self.send("get", "metadata", path)
        deleted_at = (
            metadata and metadata["current_version"] == over and metadata["versions"][str(over)]["deletion_time"]
        )
        if not deleted_at:
            raise Conflict
        return over, unix_ms(deleted_at)

    def mark(self, name: str, marks: Marks) -> None:
        headers = {"Content-Type": "application/merge-patch+json"}
        self.send("patch", "metadata", f"{self.folder}/{name}", json={"custom_metadata": marks}, headers=headers)

    def note_changes(self, list_name: str, names: list[str]) -> None:
        """Tells the readers of an index which of its rows are outdated, as `core/store/change-list.ts` does."""
        path, paths = f"{self.records}/catalog/{list_name}/changes", [f"{self.folder}/{name}" for name in names]
        for _ in range(ATTEMPTS):
            found = self.send("get", "data", path)
            version = found["metadata"]["version"] if found else 0
            listed = items(parse_record(found and found["data"].get("json")).get("changed"))
            changed = [{"path": one, "since": version + 1} for one in paths]
            changed += [one for one in listed if record(one).get("path") not in paths]
            text = json.dumps({"format": 1, "changed": changed[:MAX_CHANGES]})
            with suppress(Conflict):
                self.send("post", "data", path, json={"data": {"json": text}, "options": {"cas": version}})
                return
        raise Conflict

    def sync_key(self) -> str:
        """Returns the key of the rows' digests in hexadecimal, and creates it if necessary."""
        path = f"{self.records}/sync"
        found = self.send("get", "data", path)
        if found is None:
            # The role may not update the key, so losing a race is a denial.
            with suppress(Conflict, Denied):
                key = base64.b64encode(os.urandom(32)).decode()
                self.send("post", "data", path, json={"data": {"key": key}, "options": {"cas": 0}})
            found = self.send("get", "data", path)
        if found is None or "key" not in found["data"]:
            raise Refusal(f"The key at {path} in Vault is missing. Ask the hub's operator to restore it.")
        return base64.b64decode(found["data"]["key"]).hex()

    def revoked_values(self) -> list[Data]:
        """Returns the records that `core/replaced/revoked.ts` describes."""
        folder = f"{self.records}/revoked/airflow"
        names = (self.send("get", "metadata", folder, params={"list": "true"}) or {}).get("keys", [])
        return [found["data"] for name in names if (found := self.send("get", "data", f"{folder}/{name}"))]

    def send(self, method: str, api: str, path: str, **more: Any) -> Any:
        """Returns the response's `data`, or None if there is none."""

        def send(vault: Any) -> Any:
            try:
                response = _request(vault, method, quote(f"/v1/{self.mount}/{api}/{path}"), more)
            except exceptions.InvalidPath as error:
                # HashiCorp Vault has no such API.
                if method == "get" and (is_absent(error) or api == "detailed-metadata"):
                    return None
                raise
            except exceptions.InvalidRequest as error:
                if "check-and-set" in str(error):
                    raise Conflict from None
                raise
            # hvac returns JSON for status 200, and the response itself for any other.
            if getattr(response, "status_code", None) == 204 and method != "get":
                return None
            if not isinstance(response, dict) or "data" not in response:
                raise exceptions.UnexpectedError
            return response["data"]

        return self._client.call(send, f"the request for {api}/{path}")
