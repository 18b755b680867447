"""Makes the commands in a message address the environment that this Airflow serves."""

from __future__ import annotations

import re

from .config import plugin_settings


def with_environment(text: str) -> str:
    command = plugin_settings().get("command", "plenum {}")
    return re.sub(r"(?<=`)plenum ([^`]*)", lambda found: command.format(found[1]), text)
