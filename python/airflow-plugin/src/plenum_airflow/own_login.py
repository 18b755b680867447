"""
Under `plenum run`, Airflow may have a person's own login, which reads only some entries. Vault then denies every other ID,
including those that only Airflow's environment or database has.
"""

from __future__ import annotations

import json
from pathlib import Path

from .config import credential_folder


def is_undeclared(kind: str, name: object) -> bool:
    """Whether a denial only means that the hub has no such entry. False with any other login, which gets no such list."""
    folder = credential_folder()
    listed = Path(folder, "declared.json") if folder else None
    return listed is not None and listed.exists() and f"{kind}:{name}" not in json.loads(listed.read_bytes())
