services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    env_file: .env
    volumes:
      - ./dags:/opt/airflow/dags
      - { type: bind, source: "./.plenum/credentials/dev/airflow", target: "${PLENUM_PROJECT_FOLDER:?}/.plenum/credentials/dev/airflow", read_only: true, bind: { create_host_path: false } }
    environment:
      AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: "cat '${PLENUM_PROJECT_FOLDER:?}/.plenum/credentials/dev/airflow/container_kwargs.json'"
    user: "${AIRFLOW_UID:?}:0"
    extra_hosts: ["host.docker.internal:host-gateway"]
