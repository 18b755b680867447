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
    backend_kwargs: "{\"url\":\"http://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-airflow\",\"kubernetes_jwt_path\":\"/var/run/secrets/kubernetes.io/serviceaccount/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":\"airflow/connections\",\"variables_path\":\"airflow/variables\",\"config_path\":null,\"use_team_secrets_path\":false}"
