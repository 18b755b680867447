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
    extra_hosts: ["host.docker.internal:host-gateway"]
    depends_on:
      plenum-up-must-be-running:
        condition: service_completed_successfully
  plenum-up-must-be-running:
    image: "apache/airflow:3.4.1"
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes:
      - { type: bind, source: "./.plenum/credentials/dev/airflow/container", target: "/run/plenum", read_only: true, bind: { create_host_path: false } }
    entrypoint: ["python3","-IS","/run/plenum/wait_for_vault.py","--check","/run/plenum/backend_kwargs.json"]
