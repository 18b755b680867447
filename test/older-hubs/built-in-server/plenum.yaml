version: 1
hub: shop
airflow: { version: "3.3", provider: "4.8" }
projects:
  shop:
    connections:
      shop_db: { conn_type: postgres, host: db.example.com, login: etl, password: { env: DB_PASSWORD } }
    variables:
      shop_key: { env: SHOP_KEY }
environments:
  prod:
    vault: { address: "http://127.0.0.1:18299" }
