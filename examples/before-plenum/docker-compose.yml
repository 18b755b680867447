# The setup before Plenum. All values are fake.
x-airflow-common: &airflow-common
  image: apache/airflow:3.3.0
  env_file: .env
  environment: &airflow-environment
    AIRFLOW__CORE__DAGS_FOLDER: /opt/airflow/dags
    AIRFLOW__CORE__LOAD_EXAMPLES: "false"
    AIRFLOW__SECRETS__BACKEND: "airflow.providers.hashicorp.secrets.vault.VaultBackend"
    AIRFLOW__SECRETS__BACKEND_KWARGS: '{"connections_path": "airflow/connections", "variables_path": "airflow/variables", "mount_point": "secret", "url": "http://vault:8200", "token": "dev-only-token"}'
    # JSON in YAML in an environment variable
    AIRFLOW_CONN_RISK_DB: '{"conn_type": "postgres", "host": "risk.example.com", "login": "risk", "password": "risk-example-2d8e", "schema": "positions", "port": 5432, "extra": {"sslmode": "require"}}'
    AIRFLOW_VAR_RISK_LIMITS: ${RISK_LIMITS:-{"gross":4000000,"net":1500000}}
  volumes:
    - ./dags:/opt/airflow/dags
    - ./airflow/airflow.cfg:/opt/airflow/airflow.cfg
  depends_on:
    vault: { condition: service_healthy }

services:
  vault:
    image: hashicorp/vault:1.12.0
    ports:
      - "8200:8200"
    environment:
      VAULT_DEV_ROOT_TOKEN_ID: dev-only-token
      VAULT_DEV_LISTEN_ADDRESS: 0.0.0.0:8200
    cap_add:
      - IPC_LOCK
    command: server -dev
    healthcheck:
      test: ["CMD", "vault", "status"]
      interval: 10s
      timeout: 5s
      retries: 3

  scheduler:
    <<: *airflow-common
    command: scheduler

  api-server:
    <<: *airflow-common
    command: api-server
    ports: ["127.0.0.1:8080:8080"]

  # A service of the trading team that runs outside Airflow
  order-gateway:
    image: example/order-gateway:2
    environment:
      - EXCHANGE_API_KEY=${EXCHANGE_API_KEY}
      - GATEWAY_SIGNING_SECRET=gws-example-0c44a1be93
      - GATEWAY_PORT=7070
