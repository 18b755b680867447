"""Makes Airflow's Connections and Variables pages show Vault, and edit it with `airflow_writes`. See docs/decisions/0079-airflows-pages.md."""
