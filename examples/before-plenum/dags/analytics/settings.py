"""What all of analytics shares."""

from airflow.models import Variable

CURRENCY = Variable.get("ledger_currency", "CHF")
