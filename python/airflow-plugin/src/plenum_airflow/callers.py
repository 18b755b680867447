"""Airflow does not tell a backend who is asking, so this reads the call stack."""

from __future__ import annotations

import sys
import traceback
from types import FrameType


def caller(*prefixes: str) -> FrameType | None:
    """Returns the nearest call whose `module.function` starts with one of the prefixes."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        if f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}".startswith(prefixes):
            return frame
    return None


def is_answering_task() -> bool:
    """Whether this is Airflow 3's API server, on behalf of a task."""
    return caller("airflow.api_fastapi.execution_api.routes.") is not None
