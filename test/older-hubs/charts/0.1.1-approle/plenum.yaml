version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded }
  prod:
    vault:
      address: http://127.0.0.1:8200
      airflow_address: http://vault.vault.svc:8200
projects:
  cranes:
    variables:
      cranes_shift: early
  docks:
    variables:
      docks_region: north
