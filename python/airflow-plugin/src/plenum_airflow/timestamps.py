"""Parses Vault's timestamps."""

import re
from datetime import datetime
from typing import Any, Mapping


def unix_ms(time: str) -> int:
    # Vault writes nanoseconds, which Python 3.10 cannot parse.
    fraction = re.search(r"\.(\d+)", time)
    whole = datetime.fromisoformat(re.sub(r"\.\d+", "", time).replace("Z", "+00:00"))
    return int(whole.timestamp()) * 1000 + int(f"{fraction[1] if fraction else ''}000"[:3])


def is_live(metadata: Mapping[str, Any], now_ms: float) -> bool:
    """Whether the newest version can be read. With `delete_version_after`, it has a deletion time in the future."""
    newest = (metadata.get("versions") or {}).get(str(metadata["current_version"]))
    if not newest or newest.get("destroyed"):
        return False
    return not newest.get("deletion_time") or unix_ms(newest["deletion_time"]) > now_ms
