version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8", backend: plenum }
environments:
  dev: { vault: embedded }
  prod:
    vault:
      address: http://127.0.0.1:8200
      airflow_address: http://vault.vault.svc:8200
      airflow_auth:
        kubernetes:
          service_accounts: [hub-airflow-api-server, hub-airflow-scheduler, hub-airflow-dag-processor, hub-airflow-triggerer, hub-airflow-migrate-database-job, hub-airflow-create-user-job, hub-airflow-worker]
          namespaces: [data]
          audience: vault
          token_file: "/var/run/plenum/token"
    airflow_location: { kubernetes: { release: hub, namespace: data } }
projects:
  cranes:
    variables:
      cranes_shift: early
  docks:
    variables:
      docks_region: north
