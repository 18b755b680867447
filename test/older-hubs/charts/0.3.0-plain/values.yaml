airflowVersion: "3.3.2"
executor: CeleryExecutor
env:
  - name: LOG_FORMAT
    value: json
secret:
  - envName: TILL_URL
    secretName: till
    secretKey: url
# Vault settings. `plenum adopt` rewrites the values in this file that are marked "plenum".
config:
  secrets:
    backend: airflow.providers.hashicorp.secrets.vault.VaultBackend # plenum
    backend_kwargs: '{"url":"http://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-airflow","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":"airflow/connections","variables_path":"airflow/variables","config_path":null,"use_team_secrets_path":false}' # plenum
volumes:
  - { name: plenum, projected: { sources: [ { serviceAccountToken: { path: token, audience: vault } } ] } } # plenum
volumeMounts:
  - { name: plenum, mountPath: /var/run/plenum, readOnly: true } # plenum
