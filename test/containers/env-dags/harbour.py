"""Settings that are read when the module loads, and a trigger that reads one in the triggerer."""

import hashlib
import os

from airflow.triggers.base import BaseTrigger, TriggerEvent

BUOY = os.environ["BUOY_TOKEN"]


class Pier:
    password = os.getenv("PIER_PASSWORD")


def record(how, value, log=print):
    """Writes down a digest. Also logs the value, which Airflow must mask."""
    log(f"{how} has {value}")
    with open("/opt/airflow/logs/seen", "a") as seen:
        print(how, hashlib.sha256(value.encode()).hexdigest(), file=seen)


class Tide(BaseTrigger):
    def serialize(self):
        return "harbour.Tide", {}

    async def run(self):
        record("trigger", BUOY, self.log.info)
        yield TriggerEvent(True)
