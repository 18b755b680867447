"""A page in Airflow that lists the connections and variables of a Plenum hub. See docs/airflow-page.md."""
