version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
teams: apart
environments:
  dev: { vault: embedded }
  prod:
    vault:
      address: https://127.0.0.1:8200
      airflow_address: https://vault.vault.svc:8200
      airflow_auth:
        kubernetes:
          service_accounts: [hub-airflow-api-server, hub-airflow-scheduler, hub-airflow-dag-processor, hub-airflow-triggerer, hub-airflow-migrate-database-job, hub-airflow-create-user-job, hub-airflow-worker]
          namespaces: [data]
          audience: vault
          token_file: "/var/run/plenum/token"
      team_auth:
        cranes:
          kubernetes:
            service_accounts: [hub-airflow-worker-cranes]
            namespaces: [data]
            audience: vault
            token_file: "/var/run/plenum/token"
        docks:
          kubernetes:
            service_accounts: [hub-airflow-worker-docks]
            namespaces: [data]
            audience: vault
            token_file: "/var/run/plenum/token"
      ca_cert: vault-ca-prod.pem
    airflow_location: { kubernetes: { release: hub, namespace: data } }
projects:
  cranes:
    variables:
      cranes_shift: early
  docks:
    variables:
      docks_region: north
