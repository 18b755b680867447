"""
Encrypts and decrypts with the Fernet key that Airflow is configured with, and says which of the keys on standard input
(a JSON list) Airflow would accept in its place. The last line of the output is the answer, as JSON.
"""

import json
import os
import sys

from airflow.exceptions import AirflowException
from airflow.models import crypto


def accepts(key):
    os.environ["AIRFLOW__CORE__FERNET_KEY"] = key
    crypto._fernet = None  # Airflow 2
    getattr(crypto.get_fernet, "cache_clear", lambda: None)()  # Airflow 3
    try:
        return crypto.get_fernet().is_encrypted
    except AirflowException:
        return False


token = crypto.get_fernet().encrypt(b"round trip")
plain = crypto.get_fernet().decrypt(token)
accepted = [accepts(key) for key in json.load(sys.stdin)]
print(json.dumps({"token": token.decode(), "plain": plain.decode(), "accepted": accepted}))
