# The secrets of this hub: where they come from, and who reads them. `plenum plan` shows what would change,
# `plenum apply` does it, `plenum verify` reads everything as Airflow does.
version: 1
hub: quay

# The Airflow that reads the secrets, and its apache-airflow-providers-hashicorp.
airflow:
  version: "3.4"
  provider: "4.8"

# Where the hub lives; chosen with -e. `embedded` is the server that `plenum up` starts. For another Vault:
#   prod: { vault: { address: https://vault.example.com:8200 } }
environments:
  dev: { vault: embedded, listen: "172.17.0.1:8200" }

# `external: true`: Vault has the value and nothing else does. To let this file say where a value comes from, write
# fields instead, for example  { conn_type: http, host: api.example.com, password: { env: API_PASSWORD } }
projects:
  unassigned:
    connections:
      harbour: { external: true }
    variables:
      tide_token: { external: true }
