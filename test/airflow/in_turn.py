"""
Runs several `airflow` commands in one process, because each start of Airflow takes seconds. Stops at the first that fails.

    in_turn.py '["db", "migrate"]' '["dags", "test", "shop"]'

After each command that succeeds, standard output and standard error get the line `in_turn: done`.
"""

import json
import sys

if __name__ == "__main__":
    # This folder is not on the path of the `airflow` command.
    del sys.path[0]
    from airflow.__main__ import main

    for words in sys.argv[1:]:
        sys.argv = ["airflow", *json.loads(words)]
        main()
        for stream in (sys.__stdout__, sys.__stderr__):
            print("in_turn: done", file=stream, flush=True)
