# The secrets of this hub: where they come from and who reads them. Run `plenum plan` to preview changes,
# `plenum apply` to apply them, and `plenum verify` to check that Airflow can read every entry.
version: 1
hub: quay

# The versions of Airflow and apache-airflow-providers-hashicorp that read the secrets.
airflow:
  version: "3.4"
  provider: "4.8"

# Each environment's Vault, selected with -e. Plenum runs `embedded` and `service` for you. For another Vault:
#   prod: { vault: { address: https://vault.example.com:8200 } }
environments:
  dev: { vault: service, airflow_location: { compose: { files: ["compose.yaml"] } } }

# `external: true` means that the value is stored only in Vault. To specify its source here, declare the
# fields instead, for example  { conn_type: http, host: api.example.com, password: { env: API_PASSWORD } }
projects:
  quay:
    connections:
      harbour: { external: true }
    variables:
      tide_token: { external: true }
