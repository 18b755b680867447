# Airflow and a project's own service in containers, reading from the Vault that `plenum up` runs on this machine.
#
#   plenum up                              # in one terminal
#   AIRFLOW_UID=$(id -u) docker compose up # in another
#
# Each container gets only its own role's credentials, read-only. The whole credential folder is mounted, because a
# renewal replaces the secret_id file, and a single-file mount would keep showing the old one. Only you can read the
# files (mode 0600), so AIRFLOW_UID makes the containers run as your user.
#
# `plenum airflow config compose` prints these settings with the paths for your machine. `network_mode: host`
# lets the containers reach 127.0.0.1:8200; it needs Linux.
x-container: &container
  image: apache/airflow:3.4.1
  user: "${AIRFLOW_UID:?set it to what id -u says, so that the credentials can be read}:0"
  network_mode: host

services:
  airflow:
    <<: *container
    command: standalone
    environment:
      AIRFLOW__SECRETS__BACKEND: "plenum_airflow.backend.VaultBackend"
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: "cat /opt/airflow/.plenum/credentials/dev/airflow/backend_kwargs.json"
      PYTHONPATH: /opt/airflow/.plenum/credentials/dev/airflow
      AIRFLOW__CORE__LOAD_EXAMPLES: "False"
    volumes:
      - ./dags:/opt/airflow/dags:ro
      - type: bind
        source: ./.plenum/credentials/dev/airflow
        target: /opt/airflow/.plenum/credentials/dev/airflow
        read_only: true
        # This folder does not exist before the first `plenum up`, and Docker would create it as root.
        bind: { create_host_path: false }

  # Logs in as the project `trading` and prints the field names of the secret `exchange`.
  project-trading:
    <<: *container
    command: [python, /opt/airflow/dags/project_secret.py, trading, exchange]
    environment:
      VAULT_ADDR: http://127.0.0.1:8200
      # Keeps the image from waiting for Airflow's database, which this service does not have.
      CONNECTION_CHECK_MAX_COUNT: "0"
    volumes:
      - ./dags:/opt/airflow/dags:ro
      - type: bind
        source: ./.plenum/credentials/dev/project-trading
        target: /opt/airflow/.plenum/credentials/dev/project-trading
        read_only: true
        bind: { create_host_path: false }
