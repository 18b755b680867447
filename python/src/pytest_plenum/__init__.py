"""A pytest plugin that gives a test a Plenum hub on a throwaway server. Its fixture is `plenum_hub`."""

from pytest_plenum._hub import Hub
from pytest_plenum._server import PlenumError

__all__ = ["Hub", "PlenumError"]
