"""
Tells whether Airflow is handling a failure, or fetching a DAG bundle, without which no failure handler can run.

Airflow does not tell a backend who is asking, so this reads the call stack. Any caller that it does not recognise
counts as task code.
"""

from __future__ import annotations

import sys
import traceback
from typing import Any, Callable

# The functions that run failure callbacks and send e-mail. Each has a test of its arguments, because some of them also
# handle a success.
HANDLERS: dict[str, Callable[[Any], bool]] = {
    "airflow.sdk.execution_time.task_runner.finalize": lambda given: given.get("state") in ("failed", "up_for_retry"),
    "airflow.models.taskinstance.handle_failure": lambda _: True,
    "airflow.dag_processing.processor._execute_dag_callbacks": lambda given: _is_failure(given.get("request")),
    "airflow.dag_processing.processor._execute_task_callbacks": lambda given: _is_failure(given.get("request")),
    "airflow.dag_processing.processor._execute_email_callbacks": lambda _: True,
}
BUNDLE_METHODS = ("__init__", "initialize", "refresh", "get_current_version")


def is_handling_failure() -> bool:
    for frame, _ in traceback.walk_stack(sys._getframe()):
        applies = HANDLERS.get(f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}")
        if (applies and applies(frame.f_locals)) or _is_in_bundle(frame):
            return True
    return False


def _is_in_bundle(frame: Any) -> bool:
    base = getattr(sys.modules.get("airflow.dag_processing.bundles.base"), "BaseDagBundle", None)
    return bool(base) and frame.f_code.co_name in BUNDLE_METHODS and base in type(frame.f_locals.get("self")).__mro__


def _is_failure(request: Any) -> bool:
    return getattr(request, "is_failure_callback", False) is True
