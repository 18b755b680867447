services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    env_file: .env
    volumes:
      - ./dags:/opt/airflow/dags
      - { type: bind, source: "./.plenum/credentials/compose/airflow/container", target: "/run/plenum", read_only: true, bind: { create_host_path: false } }
    environment:
      AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: "cat /run/plenum/backend_kwargs.json"
    depends_on:
      openbao:
        condition: service_healthy
  openbao:
    image: "openbao/openbao:2.7.2"
    entrypoint: ["bao"]
    command: ["server","-config=server.hcl"]
    user: openbao
    working_dir: "/openbao/config"
    init: true
    restart: unless-stopped
    cap_drop: ["ALL"]
    ulimits:
      core: 0
    ports: ["127.0.0.1:8220:8220"]
    volumes: [{"type":"bind","source":"${PLENUM_VAULT_FOLDER:?run plenum adopt}/openbao","target":"/openbao/config","read_only":true},"openbao-data:/openbao/file","openbao-logs:/openbao/logs"]
    logging:
      driver: local
    healthcheck:
      test: ["CMD","bao","status","-address=https://127.0.0.1:8220","-ca-cert=ca.pem","-tls-server-name=openbao"]
      interval: "5s"
      timeout: "5s"
      start_period: "60s"
volumes:
  openbao-data: {}
  openbao-logs: {}
