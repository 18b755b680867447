/** Sample projects with the layouts that `plenum adopt` encounters. */
import { dagWith } from '../../support/adopt.helper.ts'

export const ASTRO: Readonly<Record<string, string>> = {
  '.astro/config.yaml': 'project:\n  name: tides\n',
  '.env': 'AIRFLOW_VAR_TIDE_KEY=kanary-1\n',
  Dockerfile: 'FROM astrocrpublic.azurecr.io/runtime:3.4-1\n',
  'airflow_settings.yaml': `airflow:
  connections:
    - conn_id: harbour
      conn_type: http
      conn_host: harbour.example.com
      conn_password: kanary-2
  pools:
    - pool_name: cranes
      pool_slot: 2
`,
  'dags/pit.py': dagWith('BaseHook.get_connection("harbour"), Variable.get("TIDE_KEY")'),
}

const airflow = (command: string): string => `    <<: *common
    build: { context: . }
    command: ${command}
    env_file: [../elsewhere/.env]
    environment:
      <<: *environment
      AIRFLOW_VAR_EXCHANGE_KEY: \${EXCHANGE_KEY:-}`

const backend = `
      AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
      AIRFLOW__SECRETS__BACKEND_KWARGS: '{"mount_point": "secret", "url": "http://vault:8200", "token": "dev-token"}'
    depends_on:
      postgres: { condition: service_healthy }`

/**
 * A hub with several teams. All its services, including the dev server, are built from a missing Dockerfile. Its env
 * file is outside the project, its keys come from the shell, and a script creates its connections.
 */
export const HUB: Readonly<Record<string, string>> = {
  '.gitignore': '.env\n',
  'docker-compose.yml': `x-common: &common
  environment: &environment
    AIRFLOW__CORE__EXECUTOR: LocalExecutor
    AIRFLOW__CORE__FERNET_KEY: ''
    AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: postgresql+psycopg2://hub:hub@postgres/hub
    AIRFLOW__POOLS__PROJECT_MARKET_ANALYSIS_POOL: '3'
  volumes:
    - ./dags:/opt/airflow/dags:delegated
    - ./plugins:/opt/airflow/plugins:delegated

services:
  postgres:
    build: { context: . }
    environment: { POSTGRES_USER: hub, POSTGRES_PASSWORD: hub }
  vault:
    build: { context: . }
    command: server -dev
    environment: [VAULT_DEV_ROOT_TOKEN_ID=dev-token]
  airflow-webserver:
${airflow('api-server')}${backend}
  airflow-scheduler:
${airflow('scheduler')}${backend}
  airflow-init:
${airflow('version')}
    volumes: [.:/sources]
  project-trading:
    build: { context: . }
    command: [--version]
`,
  'requirements.txt': 'apache-airflow==3.4.1\n',
  'dags/market-analysis/__init__.py': '',
  'dags/orders.py': dagWith('BaseHook.get_connection("project_trading_broker")', '', 'orders'),
  'dags/report.py': dagWith('print(URL)', 'URL = Variable.get("report_url", "http://reports")', 'report'),
  'plugins/project_trading/__init__.py': '',
  'plugins/project_analytics/__init__.py': '',
  'plugins/common/__init__.py': '',
  'scripts/provision.py': `import os
from airflow.models import Connection

def setting(name):
    return os.environ.get(name)

def save(conn_id, password, session=None):
    session.add(Connection(conn_id=conn_id, conn_type="http", password=password))

if __name__ == "__main__":
    save(conn_id="market_analysis_feed", password=setting("FEED_PASSWORD"))
`,
}
