# The secrets of this hub: where they come from and who reads them. Run `plenum plan` to preview changes,
# `plenum apply` to apply them, and `plenum verify` to check that Airflow can read every entry.
version: 1
hub: quay

# The versions of Airflow and apache-airflow-providers-hashicorp that read the secrets.
airflow:
  version: "3.4"
  provider: "4.8"

# Each environment's Vault, selected with -e. `embedded` is the server that `plenum up` starts. For another Vault:
#   prod: { vault: { address: https://vault.example.com:8200 } }
environments:
  dev: { vault: embedded }
  compose: { vault: { address: "https://127.0.0.1:8220", airflow_address: "https://openbao:8220", ca_cert: ".plenum/compose-ca.pem" },
    containers: true }

# `external: true` means that the value is stored only in Vault. To specify its source here, declare the
# fields instead, for example  { conn_type: http, host: api.example.com, password: { env: API_PASSWORD } }
projects:
  quay:
    connections:
      harbour: { external: true }
    variables:
      tide_token: { external: true }
