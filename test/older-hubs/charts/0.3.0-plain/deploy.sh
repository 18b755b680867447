helm upgrade --install hub apache-airflow/airflow -n data -f values.yaml
