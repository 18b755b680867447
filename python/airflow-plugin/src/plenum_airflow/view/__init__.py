"""Makes Airflow's Connections and Variables pages show and edit Vault. See docs/decisions/0079-airflows-pages.md."""
