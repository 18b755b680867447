"""
Makes Airflow start and end sooner. scripts/python.mjs copies this file into each Python environment of the tests.

Importing Airflow creates millions of objects that live as long as the process. By default the garbage collector walks
them again and again during the imports, and several times more at the exit.
"""

import atexit
import gc

gc.set_threshold(1_000_000, 50, 100)
atexit.register(gc.freeze)
