version: 1
hub: shapes
airflow: { version: "3.3", provider: "4.8" }
projects:
  shop:
    connections:
      warehouse: { external: true } # plenum: postgres (host, port, "extra.a \u0023.b", extra.timeout as number)
      drop: { external: true } # plenum: sftp (login, extra.private_key)
    secrets: { stripe: { # plenum: secret (api.key)
      external: true } }
