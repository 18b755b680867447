"""Writes what users save in Airflow to Vault, or refuses the save. See docs/guides/airflow-ui.md."""
