airflowVersion: "3.3.2"
executor: CeleryExecutor
env:
  - name: LOG_FORMAT
    value: json
secret:
  - envName: TILL_URL
    secretName: till
    secretKey: url
  - { envName: AIRFLOW__SECRETS__BACKEND_KWARGS, secretName: plenum-airflow, secretKey: backend_kwargs.json }
config:
  secrets:
    backend: airflow.providers.hashicorp.secrets.vault.VaultBackend
