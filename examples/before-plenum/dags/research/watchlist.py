"""Research: builds an Airflow DAG from watchlist.yaml."""

from pathlib import Path

from dagfactory import load_yaml_dags

load_yaml_dags(globals(), config_filepath=str(Path(__file__).with_suffix(".yaml")))
