"""Runs each save from standard input without a database, and prints the outcomes. `interfere` names a concurrent write."""

import json
import sys

import airflow  # noqa: F401
from plenum_airflow.config import plugin_settings
from plenum_airflow.writer.decide import Change, Refusal
from plenum_airflow.writer.save import Save
from plenum_airflow.writer.vault import Vault

write = Vault.write
outcomes = []
for order in json.load(sys.stdin):

    def write_second(vault, conn_id, data, over, order=order):
        if conn_id == order.get("interfere"):
            write(vault, conn_id, {"conn_type": "http", "host": "other"}, over)
        return write(vault, conn_id, data, over)

    Vault.write = write_second
    save = Save(plugin_settings()["writer"], "ada")
    try:
        save.plan_rows([Change(*one) for one in order["changes"]])
        save.write()
        save.finish()
        outcomes.append("saved")
    except Refusal as refusal:
        outcomes.append(f"{refusal.status} {refusal}")
print("\n" + json.dumps(outcomes))
