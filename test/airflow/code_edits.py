"""Tells what operators render, and what the tasks of a DAG file get in a given environment. Arguments: input, output."""

import ast
import importlib
import json
import os
import runpy
import sys
from pathlib import Path

import airflow
from airflow.models import Connection  # noqa: F401 (the backends of Airflow 2 need the models loaded)

if airflow.__version__.startswith("2."):
    from airflow.utils.context import ConnectionAccessor, VariableAccessor
else:
    from airflow.sdk.execution_time.context import ConnectionAccessor, VariableAccessor


def declared(module, name):
    """Providers are installed without their clients (boto3, docker), so their classes are read from the source."""
    keys = {"template_fields": "fields", "template_ext": "endings"}
    if not module.startswith("providers."):
        operator = getattr(importlib.import_module(f"airflow.{module}"), name)
        return {key: list(getattr(operator, attribute)) for attribute, key in keys.items()}
    source = (Path(airflow.__file__).parent / f"{module.replace('.', '/')}.py").read_text()
    (body,) = [node.body for node in ast.parse(source).body if getattr(node, "name", "") == name]
    found = {"fields": [], "endings": []}
    for node in body:
        if isinstance(node, (ast.Assign, ast.AnnAssign)):
            key = keys.get(ast.unparse(node.targets[0] if isinstance(node, ast.Assign) else node.target))
            if key:
                found[key] = [part.value for part in ast.walk(node.value) if isinstance(part, ast.Constant)]
    return found


def results(index, text, environment):
    os.environ.update(environment)
    path = Path(f"dag_{index}.py").resolve()
    path.write_text(text)
    variables = {"value": VariableAccessor(deserialize_json=False), "json": VariableAccessor(deserialize_json=True)}
    got = {}
    for task in runpy.run_path(str(path))["d"].tasks:
        task.render_template_fields({"var": variables, "conn": ConnectionAccessor()})
        is_python = hasattr(task, "python_callable")
        got[task.task_id] = task.python_callable(*task.op_args) if is_python else [task.bash_command, task.env]
    for name in environment:
        del os.environ[name]
    return got


asked = json.loads(Path(sys.argv[1]).read_text())
answer = {
    "operators": {name: declared(module, name) for name, module in asked["operators"].items()},
    "runs": [results(index, **run) for index, run in enumerate(asked["runs"])],
}
Path(sys.argv[2]).write_text(json.dumps(answer))
