services:
  scheduler:
    image: apache/airflow:3.4.1
    entrypoint: [bash, -c, 'sleep infinity; airflow scheduler']
    init: true
    environment:
      AIRFLOW_CONN_STOCK: postgres://clerk:kanary-first@db/postgres
  db:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: postgres }
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, retries: 120 }
