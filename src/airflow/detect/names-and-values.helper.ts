/**
 * Names and values modelled on real deployments, each with its expected classification (model-labelled). Nothing here
 * is a credential. So that secret scanners do not flag this file, values use placeholders: `{a:24}` expands to 24
 * letters and digits when the table is read, and `{-}` expands to an empty string.
 */

/**
 * `seen` rows were available when the rules were written. `unseen` rows were held out and used to evaluate the rules.
 */
export type Half = 'seen' | 'unseen'

export interface Row {
  readonly half: Half
  readonly name: string
  readonly value: string
  readonly isSecret: boolean
}

const SEEN_SECRETS = String.raw`
POSTGRES_PASSWORD=airflow
POSTGRES_PASSWORD={a:24}
MYSQL_ROOT_PASSWORD=root
REDIS_PASSWORD=s3cr3t
_AIRFLOW_WWW_USER_PASSWORD=airflow
SMTP_PASS=mail-2024!
PGPASSWORD=Tr0ub4dor&3
DB_PWD=Winter2023
DATABASE_URL=postgresql+psycopg2://airflow:airflow@postgres/airflow
SQLALCHEMY_DATABASE_URI=mysql://app:{a:12}@db:3306/shop?charset=utf8mb4
CELERY_BROKER_URL=redis://:{a:16}@redis:6379/0
RESULT_BACKEND=db+postgresql://airflow:airflow@postgres/airflow
AMQP_URL=amqp://guest:guest@rabbitmq:5672//
MONGO_URI=mongodb+srv://app:{a:14}@cluster0.example.net/test
SNOWFLAKE_DSN=snowflake://loader:{a:18}@acme-eu/RAW/PUBLIC?warehouse=LOAD
KAFKA_SASL_PASSWORD={a:64}
KAFKA_SASL_JAAS_CONFIG=org.apache.kafka.common.security.plain.PlainLoginModule required username="etl" password="{a:20}";
AWS_SECRET_ACCESS_KEY={b:40}
AWS_ACCESS_KEY_ID=AKIA{U:16}
AWS_SESSION_TOKEN={b:300}
MINIO_ROOT_PASSWORD=minio123
MINIO_SECRET_KEY=minioadmin
S3_SECRET={b:40}
SLACK_BOT_TOKEN=xoxb-{d:12}-{d:13}-{a:24}
SLACK_WEBHOOK=https://hooks.slack.com/services/T{U:8}/B{U:10}/{a:24}
SLACK_SIGNING_SECRET={h:32}
alerts_target=https://hooks.slack.com/services/T{U:8}/B{U:10}/{a:24}
GITHUB_TOKEN=ghp_{a:36}
GH_PAT=github_pat_{a:22}_{a:59}
release_bot=ghp_{a:36}
GITLAB_TOKEN=glpat-{a:20}
deploy_login=glpat-{a:20}
NPM_TOKEN=npm_{a:36}
SNOWFLAKE_PASSWORD=Summer!Snow9
SNOWFLAKE_PRIVATE_KEY_PASSPHRASE=correct horse battery staple
SNOWFLAKE_PRIVATE_KEY=-----BEGIN ENCRYPTED PRIVATE{-} KEY-----\nMIIF{b:60}\n-----END ENCRYPTED PRIVATE{-} KEY-----
SSH_KEY=-----BEGIN OPENSSH PRIVATE{-} KEY-----\nb3Bl{b:60}\n-----END OPENSSH PRIVATE{-} KEY-----
JWT_SECRET=my-very-long-jwt-secret
SERVICE_SESSION=eyJ{-}hbGciOiJIUzI1NiJ9.eyJ{-}{u:40}.{u:43}
auth_header=Bearer {a:40}
FERNET_KEY={u:43}=
SECRET_KEY_BASE={h:128}
DJANGO_SECRET_KEY=django-insecure-{a:50}
ENCRYPTION_KEY={h:64}
HASH_SALT={a:16}
DATADOG_API_KEY={h:32}
DD_APP_KEY={h:40}
STRIPE_KEY=sk_live_{a:24}
OPENAI_API_KEY=sk-proj-{a:48}
TWILIO_AUTH={h:32}
MAPS=AIza{u:35}
GCP_SERVICE_ACCOUNT={"type": "service_account", "project_id": "acme", "private_key": "-----BEGIN PRIVATE{-} KEY-----{b:40}"}
AZURE_STORAGE_CONNECTION_STRING=DefaultEndpointsProtocol=https;AccountName=acme;AccountKey={b:86}==;EndpointSuffix=core.windows.net
AZURE_CLIENT_SECRET={a:3}8Q~{a:34}
RAW_CONTAINER=https://acme.blob.core.windows.net/raw?sp=r&sv=2022-11-02&sig={a:43}%3D
VAULT_TOKEN=hvs.{a:24}
VAULT_SECRET_ID={uuid}
CONSUL_HTTP_TOKEN={uuid}
DATABRICKS_TOKEN=dapi{h:32}
OAUTH2_PROXY_COOKIE_SECRET={b:43}=
GRAFANA_ADMIN_PW=grafana
BASIC_AUTH=admin:{a:12}
SIM_PIN=4821
TELEGRAM_BOT={d:10}:{u:35}
api_key=changeme
exchange_api_secret={a:64}
broker_credentials={"login": "etl", "password": "{a:12}"}
weather_key={h:32}
sftp_pass=123456
ftp_uri=ftp://acme:{a:9}@ftp.example.com/in
POSTGRES_REPLICATION_PASSWORD=12345678
ELASTIC_PASSWORD=changeme
NEO4J_AUTH=neo4j/{a:10}
RABBITMQ_ERLANG_COOKIE={U:20}
`

const SEEN_SETTINGS = String.raw`
ALLOW_EMPTY_PASSWORD=yes
OAUTH_TOKEN_EXPIRES_MARGIN=20
KAFKA_BOOTSTRAP_SERVERS=kafka-broker-1:19092,kafka-broker-2:19092
SEARCH_HOSTS=["https://Search1:9200"]
STATE_BUCKET_KEY=hub/terraform.tfstate
NODE_IMAGE=kindest/node:v1.31.0@sha256:{h:64}
private_key_file=/keys/rsa_key.p8
authenticator=externalbrowser
token_url=https://login.acme.test/oauth/token
proxy=http://proxy.acme.test:3128
password_length=12
token_ttl_seconds=3600
secret_name=acme/prod/db
start_date=2024-01-01
release=1.10
AIRFLOW_UID=50000
AIRFLOW_IMAGE_NAME=apache/airflow:2.10.4
POSTGRES_USER=airflow
POSTGRES_DB=airflow
POSTGRES_HOST=postgres
POSTGRES_PORT=5432
PGDATA=/var/lib/postgresql/data/pgdata
POSTGRES_PASSWORD_FILE=/run/secrets/postgres_password
POSTGRES_HOST_AUTH_METHOD=scram-sha-256
POSTGRES_INITDB_ARGS=--encoding=UTF8 --lc-collate=C
REDIS_URL=redis://redis:6379/0
CELERY_WORKER_CONCURRENCY=16
CELERY_TASK_ACKS_LATE=True
KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092
KAFKA_SECURITY_PROTOCOL=SASL_SSL
KAFKA_SASL_MECHANISM=SCRAM-SHA-512
KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk
AWS_DEFAULT_REGION=eu-central-1
S3_BUCKET=acme-raw-eu
S3_ENDPOINT=http://minio:9000
S3_KEY=landing/2024/orders.parquet
s3_key_prefix=landing/orders/
AWS_ROLE_ARN=arn:aws:iam::123456789012:role/airflow-worker
SLACK_CHANNEL=#data-alerts
SLACK_CHANNEL_ID=C{U:10}
SNOWFLAKE_ACCOUNT=acme-eu_central
SNOWFLAKE_WAREHOUSE=LOAD_WH
SNOWFLAKE_ROLE=LOADER
GITHUB_REPOSITORY=acme/pipelines
GITHUB_API_URL=https://api.github.com
GIT_COMMIT={h:40}
GITLAB_GROUP_ID=4711
JWT_ALGORITHM=RS256
JWT_EXPIRATION=15m
JWT_PUBLIC_KEY=-----BEGIN PUBLIC KEY-----\nMIIB{b:120}\n-----END PUBLIC KEY-----
SSL_CERT=-----BEGIN CERTIFICATE-----\nMIID{b:120}\n-----END CERTIFICATE-----
ENABLE_TOKEN_AUTH=false
MAX_TOKENS=4096
USE_API_KEY=1
FEATURE_NEW_CHECKOUT=on
RETRY_DELAY=30s
CACHE_SIZE=512MB
ALERT_EMAIL=data-team@acme.test
SCHEDULE=0 6 * * 1-5
AZURE_TENANT_ID={uuid}
AZURE_CLIENT_ID={uuid}
KEY_VAULT_NAME=kv-acme-prod
dag_settings={"retries": 3, "schedule": "@daily", "owner": "data"}
countries=["DE", "AT", "CH"]
no_proxy=localhost,127.0.0.1,.acme.test
primary_key=order_id
sort_keys=true
partition_key=event_date
PYTHONPATH=/opt/airflow/dags:/opt/airflow/plugins
JAVA_OPTS=-Xms512m -Xmx2g -XX:+UseG1GC
TZ=Europe/Zurich
`

const UNSEEN_SECRETS = String.raw`
MARIADB_PASSWORD=mariadb
MYSQL_PASSWORD=Pa55w.rd
DB_PASS=q
CLICKHOUSE_PASSWORD={a:16}
MSSQL_SA_PASSWORD=yourStrong(!)Password
ORACLE_PWD=Oracle_21c
PGADMIN_DEFAULT_PASSWORD=root
SUPERSET_ADMIN_PASSWORD=admin
SUPERSET_SECRET_KEY={b:56}
AIRFLOW_DB_URL=postgresql://airflow:{a:20}@pg.internal:5432/airflow?sslmode=require
DB_DSN=host=db port=5432 user=etl password={a:14} dbname=dwh
ODBC=Driver={ODBC Driver 18 for SQL Server};Server=tcp:acme.database.windows.net,1433;Uid=etl;Pwd={a:15};Encrypt=yes
JDBC_URL=jdbc:postgresql://db:5432/dwh?user=etl&password={a:12}
JDBC=jdbc:sqlserver://db:1433;databaseName=dwh;user=etl;password={a:12}
CACHE_URL=rediss://default:{a:32}@cache.example.com:6380
BROKER=amqps://etl:{a:22}@mq.example.com/prod
KAFKA_CLIENT_SECRET={a:40}
KAFKA_SSL_KEYSTORE_PASSWORD=confluent
KAFKA_SSL_KEY_PASSWORD=confluent
SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO={U:16}:{b:64}
CONFLUENT_API_SECRET={b:64}
S3_ACCESS_KEY=minioadmin
S3_SECRET_ACCESS_KEY={b:40}
aws_access={"key": "AKIA{U:16}", "secret": "{b:40}"}
R2_TOKEN={u:40}
SLACK_APP_TOKEN=xapp-1-A{U:10}-{d:13}-{h:64}
SLACK_USER=xoxp-{d:12}-{d:12}-{d:12}-{h:32}
teams_hook=https://acme.webhook.office.com/webhookb2/{uuid}@{uuid}/IncomingWebhook/{h:32}/{uuid}
discord=https://discord.com/api/webhooks/{d:18}/{u:68}
GITHUB_APP_PRIVATE_KEY=-----BEGIN RSA PRIVATE{-} KEY-----\nMIIE{b:64}\n-----END RSA PRIVATE{-} KEY-----
GITHUB_CLIENT_SECRET={h:40}
GITHUB_WEBHOOK_SECRET=tide-and-time
GIT_CLONE_URL=https://oauth2:glpat-{a:20}@gitlab.com/acme/dags.git
GIT_SYNC_REPO=https://x-access-token:ghs_{a:36}@github.com/acme/dags
GITLAB_RUNNER_REGISTRATION=glrt-{a:20}
PIP_INDEX_URL=https://ci:{a:30}@pypi.acme.test/simple
PIP_EXTRA_INDEX_URL=https://{a:40}@packages.acme.test/simple
PYPI_UPLOAD=pypi-AgEIcHlwaS5vcmc{u:100}
SNOWFLAKE_PAT={a:120}
SNOWSQL_PWD=Melt-down-7
dbt_cloud_token=dbtc_{u:44}
DBT_ENV_SECRET_GIT={a:40}
FIVETRAN_API_SECRET={a:32}
LOOKER_CLIENT_SECRET={a:24}
TABLEAU_PAT_SECRET={b:22}==:{a:32}
refresh_token=1//0{u:60}
google_oauth=ya29.{u:120}
google_client=GOCSPX-{u:28}
ACCESS_TOKEN=eyJ{-}0eXAiOiJKV1QifQ.eyJ{-}{u:80}.{u:86}
X_API_KEY={uuid}
HMAC_KEY=topsecret
SIGNING_SEED={h:64}
RAILS_MASTER_KEY={h:32}
APP_KEY=base64:{b:43}=
LARAVEL_KEY=base64:{b:43}=
SENDGRID=SG.{u:22}.{u:43}
MAILGUN_KEY=key-{h:32}
MAIL_PASSWORD=abcd efgh ijkl mnop
SMTP_URL=smtp://mailer:{a:20}@smtp.example.com:587
LDAP_BIND_PW=ldap-reader
KEYCLOAK_ADMIN_PASSWORD=keycloak
OIDC_RP_CLIENT_SECRET={a:32}
HF_TOKEN=hf_{a:34}
ANTHROPIC_API_KEY=sk-ant-api03-{u:93}
PINECONE={uuid}-{a:24}
MAPBOX=sk.eyJ{-}{a:60}.{u:22}
COINBASE_PASSPHRASE={l:11}
binance_api={a:64}
exchange={"apiKey": "{a:32}", "secretKey": "{a:32}"}
ssh_password=toor
private_key_passphrase=open sesame
keyfile_dict={"type": "service_account", "private_key_id": "{h:40}", "private_key": "-----BEGIN PRIVATE{-} KEY-----{b:40}"}
SESSION_SECRET=keyboard cat
UNLOCK_PASSCODE=0911
DOCKER_AUTH_CONFIG={"auths": {"registry.acme.test": {"auth": "{b:32}"}}}
RESTIC_PASSWORD=backup/2024/home
`

const UNSEEN_SETTINGS = String.raw`
ALLOW_PLAINTEXT_LISTENER=yes
ALLOW_ANONYMOUS_LOGIN=no
REQUIRE_PASSWORD=true
PASSWORD_AUTHENTICATION=no
MIN_PASSWORD_LENGTH=10
PASSWORD_HASHERS=argon2
PASSWORD_RESET_TIMEOUT=86400
PASSWORD_RESET_URL=https://hub.acme.test/reset
ACCESS_TOKEN_LIFETIME=5m
REFRESH_TOKEN_ROTATION=1
TOKEN_ENDPOINT=https://id.acme.test/token
TOKEN_TYPE=bearer
OPENAI_MAX_TOKENS=1024
TOKENS_PER_MINUTE=90000
TOKENIZERS_PARALLELISM=false
TOKENIZER=cl100k_base
SECRETS_BACKEND=airflow.providers.hashicorp.secrets.vault.VaultBackend
SECRET_MOUNT=secret
SECRETS_PATH=/run/secrets
VAULT_ADDR=https://vault.acme.test:8200
VAULT_SECRET_PATH=airflow/connections
DB_SECRET_ARN=arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-AbCdEf
k8s_secret_name=airflow-fernet-key
API_KEY_HEADER=X-Api-Key
API_KEY_NAME=pipeline-reader
SSH_KEY_PATH=~/.ssh/id_ed25519
SSL_KEY_FILE=/etc/ssl/private/hub.key
KAFKA_SSL_KEYSTORE_LOCATION=/etc/kafka/secrets/kafka.keystore.jks
KAFKA_SSL_TRUSTSTORE_TYPE=PKCS12
KAFKA_CONSUMER_GROUP=orders-loader-v2
KAFKA_TOPICS=orders,payments,refunds
KAFKA_CFG_PROCESS_ROLES=controller,broker
KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093
SCHEMA_REGISTRY_URL=http://schema-registry:8081
ETCD_INITIAL_CLUSTER=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380
HOSTS=db-1.internal,db-2.internal,db-3.internal
MONGO_HOSTS=mongo1:27017,mongo2:27017,mongo3:27017
ELASTICSEARCH_URL=http://elasticsearch:9200
DISCOVERY_TYPE=single-node
ES_JAVA_OPTS=-Xms1g -Xmx1g
DB_URL=postgresql://db:5432/dwh
JDBC_URL=jdbc:postgresql://db:5432/dwh?sslmode=require
READ_REPLICA=postgresql://reader@replica:5432/dwh
SQLITE=sqlite:////opt/airflow/airflow.db
BASE_IMAGE=python:3.12-slim-bookworm@sha256:{h:64}
IMAGE_DIGEST=sha256:{h:64}
MODEL_SHA256={h:64}
GITHUB_SHA={h:40}
BUILD_ID=20240117.3
BUILD_TAG=main-{h:7}
VERSION=2.9.0rc1
GITHUB_CLIENT_ID=Iv1.{h:16}
GOOGLE_CLIENT_ID={d:12}-{l:32}.apps.googleusercontent.com
CI_PROJECT_PATH=acme/data/pipelines
GIT_SSH_COMMAND=ssh -o StrictHostKeyChecking=no
SSH_PUBLIC_KEY=ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{b:43} ci@acme
SSH_KNOWN_HOSTS=github.com ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{b:43}
NOTEBOOK_ID={uuid}
RUN_ID=manual__2024-01-17T06:00:00+00:00
DATASET=acme-prod.raw_events.orders
SUBNETS=subnet-0{h:16},subnet-0{h:16}
CERT_ARN=arn:aws:acm:eu-west-1:123456789012:certificate/{uuid}
DRIVE_FOLDER=https://drive.google.com/drive/folders/{u:33}
cache_key=orders:latest
foreign_keys=["customer_id", "order_id"]
keyboard_layout=de
author=Data Platform Team
compass_heading=north
bypass_cache=true
passenger_count=4
report_recipients=a.meier@acme.test,b.huber@acme.test
maintenance_window=Sun 02:00-04:00
thresholds={"warn": 0.8, "crit": 0.95}
holiday_cron=15 3 1 1 *
greeting=Good morning, here is your report
COMPOSE_PROJECT_NAME=hub
LANG=en_US.UTF-8
FORWARDED_ALLOW_IPS=10.0.0.0/8,172.16.0.0/12
`

function rowsOf(half: Half, isSecret: boolean, lines: string): Row[] {
  return lines
    .trim()
    .split('\n')
    .map((line, index) => {
      const equals = line.indexOf('=')
      const value = filled(line.slice(equals + 1), index + 1).replaceAll('\\n', '\n')
      return { half, name: line.slice(0, equals), value, isSecret }
    })
}

const DIGITS = '0123456789'
const LOWER = 'abcdefghijklmnopqrstuvwxyz'
const UPPER = LOWER.toUpperCase()
const ALPHABETS: Readonly<Record<string, string>> = {
  a: LOWER + UPPER + DIGITS,
  b: `${LOWER}${UPPER}${DIGITS}+/`,
  u: `${LOWER}${UPPER}${DIGITS}-_`,
  l: LOWER + DIGITS,
  U: UPPER + DIGITS,
  h: `${DIGITS}abcdef`,
  d: DIGITS,
}

export const ROWS: readonly Row[] = [
  ...rowsOf('seen', true, SEEN_SECRETS),
  ...rowsOf('seen', false, SEEN_SETTINGS),
  ...rowsOf('unseen', true, UNSEEN_SECRETS),
  ...rowsOf('unseen', false, UNSEEN_SETTINGS),
]

/** Fills in the placeholders. The result depends only on the seed, so it is the same every time. */
function filled(text: string, seed: number): string {
  let state = seed
  const next = (alphabet: string): string => {
    state = (state * 48_271) % 2_147_483_647
    return alphabet[Math.floor((state / 2_147_483_647) * alphabet.length)] ?? ''
  }
  const made = (kind: string, length: number): string =>
    Array.from({ length }, () => next(ALPHABETS[kind] ?? '')).join('')
  return text
    .replaceAll('{-}', '')
    .replaceAll('{uuid}', () => [8, 4, 4, 4, 12].map((length) => made('h', length)).join('-'))
    .replaceAll(/\{([abulUhd]):(\d+)\}/g, (_, kind: string, length: string) => made(kind, Number(length)))
}
