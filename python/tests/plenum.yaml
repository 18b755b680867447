version: 1
hub: tests
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded }
projects:
  shop:
    connections:
      orders: { conn_type: postgres, host: orders.example.com, password: { env: ORDERS_PASSWORD } }
      warehouse: { external: true }
      added: { external: true } # plenum: postgres (host, port, login, password, extra.sslmode)
    variables:
      region: north
      limits: { external: true }
    secrets:
      keys: { main: { generate: {} } }
    env_vars:
      API_TOKEN: { external: true }
      KEY_FILE: { external: true, as: file }
      EXEC_ONLY: { external: true, to: [] }
      DBT_PASSWORD: { connection: orders, field: password }
      DBT_ROLE: { connection: added, field: extra.role }
