version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded }
projects:
  trading:
    variables:
      region: { external: true }
