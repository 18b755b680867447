"""Settings shared by the analytics DAGs."""

from airflow.models import Variable

CURRENCY = Variable.get("ledger_currency", "CHF")
