"""Replaces this process with Node running Plenum. For speed, it imports only what Python loads anyway."""

import os
import sys


def main() -> None:
    program = os.path.join(os.path.dirname(__file__), "package", "bin", "plenum.js")
    # Generated units start this script, because its path survives an upgrade of Python.
    os.environ["PLENUM_LAUNCHER"] = os.path.abspath(sys.argv[0])
    try:
        os.execvp("node", ["node", program, *sys.argv[1:]])
    except OSError as error:
        sys.exit(
            f"Plenum needs Node 26 or newer on the PATH (node: {error.strerror}): "
            "get it from https://nodejs.org/en/download"
        )
