services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    env_file: .env
    volumes:
      - ./dags:/opt/airflow/dags
      - { type: bind, source: "./.plenum/credentials/dev/airflow/container", target: "/run/plenum", read_only: true, bind: { create_host_path: false } }
    environment:
      AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: "python3 -IS /run/plenum/wait_for_vault.py /run/plenum/backend_kwargs.json"
    depends_on:
      openbao:
        condition: service_healthy
  openbao:
    extends:
      file: "./.plenum/openbao.dev (run plenum up to create it).yaml"
      service: openbao
