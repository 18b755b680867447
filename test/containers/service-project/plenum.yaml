version: 1
hub: quay
airflow: { version: '3.4', provider: '4.8', backend: plenum, compose: true }
environments:
  dev: { vault: service }
projects:
  quay:
    variables:
      tide: { external: true }
