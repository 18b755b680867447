airflowVersion: "3.3.2"
executor: CeleryExecutor
env:
  - name: LOG_FORMAT
    value: json
secret:
  - envName: TILL_URL
    secretName: till
    secretKey: url
config:
  secrets:
    backend: airflow.providers.hashicorp.secrets.vault.VaultBackend
    backend_kwargs_cmd: cat /var/run/plenum/backend_kwargs.json
volumes:
  - name: plenum
    projected:
      sources:
        - secret:
            name: plenum-airflow
volumeMounts:
  - name: plenum
    mountPath: /var/run/plenum
    readOnly: true
# Plenum takes the release from this line: helm upgrade --install hub apache-airflow/airflow -n data -f values.yaml
