/**
 * Tests the rules for settings and containers: the problems each must report, and the false positives it must avoid.
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { examples } from '../examples.helper.ts'
import { rulesPage } from '../rules-page.ts'

it('lists every rule in docs/reference/doctor-rules.md, which `npm run docs` generates', () => {
  expect(readFileSync(new URL('../../../../../docs/reference/doctor-rules.md', import.meta.url), 'utf8')).toBe(
    rulesPage(),
  )
})

examples(
  'fernet-key-empty',
  String.raw`
+ docker-compose.yml | services: {scheduler: {image: "apache/airflow:3.3.2", environment: {AIRFLOW__CORE__FERNET_KEY: ''}}}
+ .env | AIRFLOW__CORE__FERNET_KEY=
- docker-compose.yml | services: {scheduler: {image: "apache/airflow:3.3.2", environment: {AIRFLOW__CORE__FERNET_KEY: "$\{AIRFLOW_FERNET_KEY:?}"}}}
- docker-compose.yml.bak | services: {scheduler: {image: "apache/airflow:3.3.2", environment: {AIRFLOW__CORE__FERNET_KEY: ''}}}
+ compose.yml | services: {a: {environment: {AIRFLOW__CORE__FERNET_KEY: "$\{K:-}"}}}
+ values.yaml | env: [{name: AIRFLOW__CORE__FERNET_KEY, value: ""}]
- values.yaml | env: [{name: AIRFLOW__CORE__FERNET_KEY, valueFrom: {secretKeyRef: {name: k}}}]
- airflow.cfg | [core]\nfernet_key = ;; .env | AIRFLOW__CORE__FERNET_KEY=$\{K}
~ compose.yml | services: {a: {image: "apache/airflow:3.3.2"}, b: {image: "apache/airflow:3.3.2"}}
~ .env.example | AIRFLOW__CORE__FERNET_KEY=`,
)

examples(
  'encryption-key-in-repository',
  String.raw`
+ airflow.cfg | [core]\nfernet_key = AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
+ docker-compose.yml | services: {api: {image: "apache/airflow:3.3.2", environment: {AIRFLOW__API_AUTH__JWT_SECRET: "$\{JWT:-ferry-house-lamp}"}}}
- values.yaml | fernetKeySecretName: orchard-fernet
- values.yaml | enableBuiltInSecretEnvVars:\n  AIRFLOW__CORE__FERNET_KEY: true
+ values.yaml | fernetKey: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
+ values.yaml | webserverSecretKey: ferry-house-lamp
+ airflow.cfg.old | [webserver]\nsecret_key = ferry-house-lamp
+ airflow.cfg | [core]\ninternal_api_secret_key = ferry-house-lamp
- airflow.cfg | [core]\nfernet_key = {FERNET_KEY}\n[webserver]\nsecret_key = {SECRET_KEY}
~ unittests.cfg | [core]\nfernet_key = AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
~ .github/workflows/check.yml | env: {AIRFLOW__CORE__FERNET_KEY: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=}`,
)

examples(
  'vault-login-settings-refused',
  String.raw`
+ .env | VAULT:{"url": "https://vault.kiln.example", "auth_type": "kubernetes"}
+ .env | VAULT:{"url": "https://vault.kiln.example", "auth_type": "approle", "role_id_env_var": "ROLE"}
+ .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/run/secrets/t", "kv_engine_version": "2"}
- .env | VAULT:{"url": "https://vault.kiln.example", "auth_type": "kubernetes", "kubernetes_role": "airflow", "namespace": "kiln"}
- .env | VAULT_TOKEN=$\{T}\nVAULT:{"url": "https://vault.kiln.example"}
~ .env | VAULT:{"url": "https://vault.kiln.example"}
- .env | VAULT:{"token_path": "/t", "verify": "/ca", "cert": "/c", "timeout": 5}
+ .env | VAULT:{"token_path": "/t"}\nAIRFLOW__SECRETS__BACKEND_KWARG__KV_ENGINE_VERSION=2
+ .env | VAULT:{"token_path": "/t", "mount": "kv"}
+ .env | VAULT:{"auth_type": "jwt", "jwt_role": "r"}
+ .env | VAULT:{"auth_type": "jwt", "jwt_role": "r", "jwt_token_path": "/t"} ;; requirements.txt | apache-airflow-providers-hashicorp==4.4.0
+ .env | VAULT:{"token_path": "/t", "variables_path": ["a"]} ;; requirements.txt | apache-airflow-providers-hashicorp==4.7.0
- .env | VAULT:{"token_path": "/t", "variables_path": ["a"]} ;; requirements.txt | apache-airflow-providers-hashicorp==4.8.0
- .env | AIRFLOW__SECRETS__BACKEND=own.Backend\nAIRFLOW__SECRETS__BACKEND_KWARGS={"prefix": "a"}`,
)

examples(
  'vault-credential-in-settings',
  String.raw`
+ airflow.cfg | [secrets]\nbackend_kwargs = {"url": "https://vault.kiln.example", "auth_type": "approle", "role_id": "kiln", "secret_id": "not-a-real-one"}
+ Dockerfile | ENV AIRFLOW__SECRETS__BACKEND_KWARGS='{"url": "https://vault.kiln.example", "token": "hvs.notarealtoken"}'
- airflow.cfg | [secrets]\nbackend_kwargs = {"url": "http://127.0.0.1:8100", "token": "ignored-by-plenum-agent"}
- airflow.cfg | [secrets]\nbackend_kwargs = {"url": "https://vault.kiln.example", "token": "$\{VAULT_TOKEN}"}
- .env | VAULT:{"url": "https://vault.kiln.example", "auth_type": "approle", "role_id": "kiln-airflow", "secret_id": "$\{SECRET_ID}"}
- Dockerfile | ENV AIRFLOW__SECRETS__BACKEND_KWARGS='{"token": "$\{VAULT_TOKEN}"}'
+ .env | VAULT:{"token": "$\{T:-stone-wall-7}"}
+ .env | VAULT:{"gcp_keyfile_dict": {"private_key": "stone-wall-7"}}
+ values.yaml | config: {secrets: {backend_kwargs: '{"password": "stone-wall-7"}'}}
+ start.sh | export AIRFLOW__SECRETS__BACKEND_KWARGS='{\n"token": "stone-wall-7"\n}'`,
)

examples(
  'settings-lost-to-quoting',
  String.raw`
+ airflow.cfg | [secrets]\nbackend_kwargs = {\n    "url": "https://vault.kiln.example"\n}
+ Dockerfile | ENV AIRFLOW__SECRETS__BACKEND_KWARGS={"url":"https://vault.kiln.example"}
+ values.yaml | config:\n  secrets:\n    backend_kwargs: >\n      {\n        "url": "https://vault.kiln.example"\n      }
- airflow.cfg | [secrets]\nbackend_kwargs = {\n    "url": "https://vault.kiln.example"\n    }
- .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/run/secrets/t"}
+ airflow.cfg | [secrets]\nbackend_kwargs = {"url": "a%20b"}
- airflow.cfg | [secrets]\nbackend_kwargs = {"url": "a%%20b"}
+ .env | VAULT:{'url': 'a'}
+ .env | VAULT:{"config_path": None}
+ .env | VAULT:{"token": $T}
+ .env | VAULT:{"url": "a",}
- values.yaml | config:\n  secrets:\n    backend_kwargs: >\n      {\n      "url": "a"\n      }
- compose.yml | services: {a: {environment: {AIRFLOW__SECRETS__BACKEND_KWARGS: "$\{KWARGS}"}}}
- compose.yml | services:\n  a:\n    environment:\n      - AIRFLOW__SECRETS__BACKEND_KWARGS={"url":"a"}`,
)

examples(
  'database-open-with-default-password',
  String.raw`
+ docker-compose.yml | services: {postgres: {image: "postgres:16", environment: {POSTGRES_PASSWORD: airflow}, ports: ["5432:5432"]}, scheduler: {image: "apache/airflow:3.3.2", environment: {AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: "postgresql+psycopg2://airflow:airflow@postgres/airflow"}}}
+ compose.yaml | services: {mysql: {image: "mysql:8", environment: {MYSQL_PASSWORD: airflow}, ports: ["3306:3306"]}, api: {image: "apache/airflow:3.3.2", environment: {AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: "mysql://airflow:airflow@mysql/airflow"}}}
- docker-compose.yml | services: {postgres: {image: "postgres:16", environment: {POSTGRES_PASSWORD: airflow}, ports: ["127.0.0.1:5432:5432"]}}
- docker-compose.yml | services: {postgres: {image: "postgres:16", environment: {POSTGRES_PASSWORD: airflow}, expose: ["5432"]}}
- compose.yml | services: {db: {image: "postgres:16"}, api: {environment: {POSTGRES_HOST: db, POSTGRES_PASSWORD: shop}, ports: ["8081:80"]}}
~ compose.yml | services: {db: {image: "postgres:16"}, other: {environment: {POSTGRES_HOST: db, POSTGRES_PASSWORD: shop}, ports: ["5433:5432"]}}
~ compose.yml | services: {a: {environment: {POSTGRES_PASSWORD: shop}, ports: [{target: 5432, published: 5432}]}}
- compose.yml | services: {a: {environment: {POSTGRES_PASSWORD: "$\{P:?}"}, ports: ["5432:5432"]}}`,
)

examples(
  'vault-secret-not-where-airflow-reads',
  String.raw`
+ .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"} ;; init.sh | vault kv put airflow/connections/kiln conn_uri="$URI"
+ .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"} ;; init.sh | vault kv put secret/connections/kiln value="$URI"
- .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"} ;; init.sh | vault kv put secret/connections/kiln conn_uri="$URI"
- .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"} ;; init.sh | vault kv put secret/lantern/app color=red
- .env | VAULT:{} ;; init.sh | bao kv put -mount=secret connections/kiln host=a
+ .env | VAULT:{} ;; init.sh | bao kv put -mount=kv connections/kiln host=a
+ .env | VAULT:{} ;; init.sh | vault kv put secret/variables/row \\n  val=1
+ .env | VAULT:{} ;; scripts/fill.py | c.secrets.kv.v2.create_or_update_secret(path=f"secret/connections/{id}", secret=data)
- .env | VAULT:{} ;; scripts/fill.py | c.secrets.kv.v2.create_or_update_secret(path="connections/kiln", secret={"host": h})
+ .env | VAULT:{} ;; main.tf | resource "vault_kv_secret_v2" "k" {\n  mount = "kv"\n  name = "connections/kiln"\n}
+ .env | VAULT:{} ;; plenum.yaml | projects: {a: {connections: {kiln: {}}}}
- .env | VAULT:{"connections_path": "airflow/connections/"} ;; plenum.yaml | projects: {a: {connections: {kiln: {}}}}`,
)

examples(
  'cryptography-too-new-for-airflow-2',
  String.raw`
+ requirements.txt | apache-airflow==2.11.2\npandas
+ Dockerfile | FROM apache/airflow:2.11.2\nRUN pip install --upgrade cryptography
- requirements.txt | apache-airflow==2.11.2\ncryptography<51
- requirements.txt | apache-airflow==3.3.2
- Dockerfile | FROM apache/airflow:2.11.2 ;; requirements.txt | apache-airflow==2.11.2
~ Dockerfile | FROM apache/airflow:2.11.2 ;; requirements.txt | cryptography
- Dockerfile | FROM python:3.12\nRUN pip install apache-airflow==2.11.2 --constraint "$URL"
+ pyproject.toml | dependencies = ["apache-airflow>=2.10,<3"]
+ pyproject.toml | apache-airflow = "^2.10.0"
- pyproject.toml | apache-airflow = "^2.10.0" ;; poetry.lock | name = "cryptography"\nversion = "50.0.2"`,
)

examples(
  'connection-password-in-repository',
  String.raw`
+ docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_CONN_QUARRY: "postgres://dig:stone-wall-7@db.quarry.example/pits"}}}
+ setup.sh | airflow connections add quarry --conn-type postgres --conn-password stone-wall-7
- docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_CONN_QUARRY: "postgres://dig:$\{QUARRY_PASSWORD}@db.quarry.example/pits"}}}
- connections.json | {"quarry": {"conn_type": "postgres", "login": "dig", "password": "CHANGE_ME"}}
- .env | AIRFLOW_CONN_Q=postgres://dig@db.quarry.example:5432/pits
- .env | AIRFLOW__DATABASE__SQL_ALCHEMY_CONN=postgresql://airflow:airflow@postgres/airflow
- connections.yaml | {a: "s3://u:minioadmin@m", b: "ftp://u:test@h", c: "ftp://u:***@h", d: "ftp://u:<password>@h", e: "ftp://u:{{ p }}@h"}
+ .env | AIRFLOW_CONN_Q=postgres://dig:$\{P:-stone-wall-7}@db/pits
+ .env.save | AIRFLOW_CONN_Q={"password": "stone-wall-7"}
+ airflow.cfg | [celery]\nbroker_url = redis://:stone-wall-7@redis:6379/0
+ airflow_settings.yaml | airflow: {connections: [{conn_id: q, conn_type: ftp, conn_password: stone-wall-7}]}
- variables.json | {"pit_token": "pit_token"}
~ variables.json | {"pit_password": "password", "pit_secret": "slack-token-pit"}
- run.sh | airflow connections add q --conn-password "/$HOOK"
~ .env | AIRFLOW_CONN_Q=ftp://u:insecure@files
~ .env | AIRFLOW_CONN_Q=ftp://shop:shop@files
+ .env | AIRFLOW_CONN_Q=ftp://shop:shop@files.example
~ dev_variables.json | {"pit_token": "stonewall"}
+ dev_variables.json | {"pit_token": "stone-wall-7"}
~ .env | AIRFLOW_CONN_Q=ftp://u:mypassword@files
+ .env | AIRFLOW_CONN_Q=ftp://u:mypassword@files.example
+ variables.json | {"pit_token": "stone-wall-7"}
+ Makefile | airflow connections add --conn-uri='ftp://u:stone-wall-7@h' q
+ compose.yml | services: {a: {env_file: settings}} ;; settings | AIRFLOW_CONN_Q=ftp://u:stone-wall-7@h
~ .env.example | AIRFLOW_CONN_Q=ftp://u:stone-wall-7@h`,
)

examples(
  'settings-page-shows-secrets',
  String.raw`
+ airflow.cfg | [webserver]\nexpose_config = True ;; requirements.txt | apache-airflow==2.11.2
+ .env | AIRFLOW__CORE__HIDE_SENSITIVE_VAR_CONN_FIELDS=False
- airflow.cfg | [webserver]\nexpose_config = non-sensitive-only ;; requirements.txt | apache-airflow==2.11.2
- .env | AIRFLOW__API__EXPOSE_CONFIG=True ;; requirements.txt | apache-airflow==3.3.2
~ values.local.yaml | config: {webserver: {expose_config: true}}`,
)

examples(
  'backend-setting-without-effect',
  String.raw`
+ .env | AIRFLOW__SECRETS__BACKENDS=airflow.providers.hashicorp.secrets.vault.VaultBackend
+ dags/lantern.py | os.environ["AIRFLOW__SECRETS__BACKEND"] = "airflow.providers.hashicorp.secrets.vault.VaultBackend"
- .env | AIRFLOW__WORKERS__SECRETS_BACKEND=airflow.providers.hashicorp.secrets.vault.VaultBackend
- .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/run/secrets/t"}
+ airflow.cfg | [secrets.vault]\nurl = a
+ config/vault.py | AIRFLOW__SECRETS__BACKEND_KWARGS = {"url": "a"}
- config/vault.py | backend_kwargs = {"url": "a"}\nprint(json.dumps(backend_kwargs))
+ .env | AIRFLOW__SECRETS__BACKEND=airflow.secrets.metastore.MetastoreBackend
+ .env | VAULT:{} ;; airflow.cfg | [secrets]\nbackend = own.Backend
- .env | VAULT:{} ;; airflow.cfg | [secrets]\nbackend =\nuse_cache = False
+ .env | AIRFLOW__WORKERS__SECRETS_BACKEND=own.Backend ;; requirements.txt | apache-airflow==2.11.2`,
  'import os\n',
)

examples(
  'vault-dev-server',
  String.raw`
+ docker-compose.yml | services: {vault: {image: "hashicorp/vault:2.0", command: "server -dev", environment: {VAULT_DEV_ROOT_TOKEN_ID: root}}}
+ values.yaml | server:\n  dev:\n    enabled: true
- docker-compose.override.yml | services: {vault: {image: "hashicorp/vault:2.0", command: "server -dev"}}
- docker-compose.yml | services: {vault: {image: "hashicorp/vault:2.0", command: "server -config=/vault/config"}}
~ compose.dev.yml | services: {a: {image: "openbao/openbao:2.7", environment: {BAO_DEV_ROOT_TOKEN_ID: r}}}
~ compose.yml | services: {a: {image: "vault:1.12", profiles: [dev], ports: [8200]}}
~ tests/start.sh | vault server -dev
~ .gitlab-ci.yml | test: {script: [vault server -dev]}
- compose.yml | services: {a: {image: "consul:1", command: server -dev}}
+ .env | VAULT:{"token": "myroot"}`,
)

examples(
  'empty-entry-hides-variable',
  String.raw`
+ docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_VAR_PIT_DEPTH: "$\{AIRFLOW_VAR_PIT_DEPTH}"}}}
+ .env | AIRFLOW_VAR_PIT_DEPTH=
- docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: ["AIRFLOW_VAR_PIT_DEPTH"]}}
- docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_CONN_PITS: "$\{AIRFLOW_CONN_PITS}"}}}
- .env | VAULT:{}\nAIRFLOW_VAR_PIT=
- compose.yml | services: {a: {environment: {AIRFLOW_VAR_PIT: "$\{PIT}"}}} ;; .env | PIT=3`,
)

examples(
  'vault-open-without-tls',
  String.raw`
+ docker-compose.yml | services: {vault: {image: "hashicorp/vault:2.0", ports: ["8200:8200"]}} ;; vault.hcl | listener "tcp" {\n  address = "0.0.0.0:8200"\n  tls_disable = 1\n}
+ .env | VAULT:{"url": "http://vault.kiln.example:8200", "token_path": "/t"}
- docker-compose.yml | services: {vault: {image: "hashicorp/vault:2.0", ports: ["127.0.0.1:8200:8200"]}} ;; vault.hcl | listener "tcp" {\n  address = "0.0.0.0:8200"\n  tls_disable = 1\n}
- .env | VAULT:{"url": "http://vault.vault.svc.cluster.local:8200", "token_path": "/t"}
- compose.yml | services: {a: {image: "vault:1.12"}, proxy: {image: "caddy:2", ports: ["443:443"]}} ;; vault.hcl | tls_disable = 1
- compose.yml | services: {a: {image: "vault:1.12", ports: [8200]}} ;; vault.hcl | # tls_disable = 1
- .env | VAULT:{"url": "http://vault:8200"}`,
)

examples(
  'connection-defined-twice',
  String.raw`
+ plenum.yaml | projects: {sea: {connections: {tide: {conn_type: postgres}}}} ;; docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_CONN_TIDE: "$\{TIDE}"}}} ;; .env | VAULT:{}
+ plenum.yaml | projects: {sea: {variables: {moon_phase: full}}} ;; .env | VAULT:{}\nAIRFLOW_VAR_MOON_PHASE=full
- plenum.yaml | projects: {sea: {variables: {moon_phase: full}}} ;; .env | AIRFLOW_VAR_MOON_PHASE=full
- compose.test.yml | services: {worker: {environment: {AIRFLOW_CONN_TIDE: "$\{T}"}}} ;; compose.prod.yml | services: {worker: {environment: {AIRFLOW_CONN_TIDE: "$\{P}"}}}
- plenum.yaml | projects: {sea: {connections: {tide: {conn_type: postgres}}}} ;; docker-compose.yml | services: {worker: {environment: {AIRFLOW_CONN_MOON: "$\{MOON}"}}}
- plenum.yaml | projects: {a: {variables: {report_url: a}}} ;; variables.json | {"REPORT_URL": "b"}
+ .env | AIRFLOW_VAR_REPORT_URL=a ;; init.sh | airflow variables set report_url b
+ .env | VAULT:{}\nAIRFLOW_CONN_TIDE=a ;; init.sh | vault kv put secret/connections/tide host=a
+ plenum.yaml | projects: {a: {file: a.yaml}} ;; a.yaml | connections: {tide: {}} ;; .env | VAULT:{}\nAIRFLOW_CONN_TIDE=a`,
)

examples(
  'backend-class-not-loadable',
  String.raw`
+ Dockerfile | FROM apache/airflow:slim-3.3.2 ;; .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"}
+ .env | AIRFLOW__SECRETS__BACKEND=airflow.providers.hashicorp.secrets.vault.VaultSecrets
- Dockerfile | FROM apache/airflow:3.3.2 ;; .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"}
- requirements.txt | apache-airflow==3.3.2\napache-airflow-providers-hashicorp ;; .env | VAULT:{"url": "https://vault.kiln.example", "token_path": "/t"}
+ .env | AIRFLOW__SECRETS__BACKEND=airflow.contrib.secrets.hashicorp_vault.VaultBackend
+ .env | VAULT:{} ;; requirements.txt | apache-airflow==3.3.2
+ .env | VAULT:{} ;; Dockerfile | FROM astrocrpublic.azurecr.io/runtime:3.0-4
- .env | VAULT:{} ;; requirements.txt | apache-airflow[hashicorp]==3.3.2`,
)

examples(
  'service-loses-common-environment',
  String.raw`
+ docker-compose.yml | x-a: &a\n  image: apache/airflow:3.3.2\n  environment: &e {AIRFLOW__CORE__EXECUTOR: CeleryExecutor}\nservices:\n  scheduler:\n    <<: *a\n  worker:\n    <<: *a\n    environment: {DUMB_INIT_SETSID: "0"}
+ values.yaml | scheduler:\n  env:\n    - {name: AIRFLOW__SECRETS__BACKEND, value: airflow.providers.hashicorp.secrets.vault.VaultBackend}
- docker-compose.yml | x-a: &a\n  image: apache/airflow:3.3.2\n  environment: &e {AIRFLOW__CORE__EXECUTOR: CeleryExecutor}\nservices:\n  scheduler:\n    <<: *a\n  worker:\n    <<: *a\n    environment:\n      <<: *e\n      DUMB_INIT_SETSID: "0"
- values.yaml | env:\n  - {name: AIRFLOW__SECRETS__BACKEND, value: airflow.providers.hashicorp.secrets.vault.VaultBackend}
- compose.yml | services: {a: {image: "apache/airflow:3.3.2", environment: [AIRFLOW__CORE__EXECUTOR]}, airflow-db: {image: "postgres:16"}}
- compose.yml | services: {a: {image: "apache/airflow:3.3.2", environment: [AIRFLOW__CORE__EXECUTOR]}, b: {image: "apache/airflow:3.3.2", command: python own.py}}
- compose.yml | services: {a: {image: own, environment: [AIRFLOW__CORE__EXECUTOR, AIRFLOW__SECRETS__BACKEND]}, airflow-test: {build: ., environment: [AIRFLOW__CORE__EXECUTOR]}}
- compose.yml | services: {a: {image: own, environment: [AIRFLOW__CORE__EXECUTOR, AIRFLOW__SECRETS__BACKEND]}, b: {build: ., environment: [AIRFLOW__CORE__EXECUTOR], command: ["--version"]}}
- compose.yml | services: {a: {image: own, environment: [AIRFLOW__CORE__EXECUTOR, AIRFLOW__SECRETS__BACKEND]}, b: {build: ., environment: [AIRFLOW__CORE__EXECUTOR], image: own}}
+ compose.yml | services: {a: {image: own, environment: [AIRFLOW__CORE__EXECUTOR, AIRFLOW__SECRETS__BACKEND]}, b: {build: ., environment: [AIRFLOW__CORE__EXECUTOR], image: own, command: scheduler}}
~ compose.yml | services: {api: {image: "apache/airflow:3.3.2", environment: [AIRFLOW__CORE__EXECUTOR, AIRFLOW__SECRETS__BACKEND]}, worker: {image: "apache/airflow:3.3.2", environment: [AIRFLOW__CORE__EXECUTOR]}}`,
)

examples(
  'password-changed-by-dollar',
  String.raw`
+ docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_CONN_TIDE: "postgres://u:pa$word@db/tide"}}}
+ .env | TIDE_PASSWORD=pa$word
- docker-compose.yml | services: {worker: {image: "apache/airflow:3.3.2", environment: {AIRFLOW_CONN_TIDE: "postgres://u:pa$$word@db/tide"}}}
- .env | TIDE_PASSWORD='pa$word'
- .env | word=a\nTIDE_PASSWORD=pa$word
- compose.yml | services: {a: {environment: {TIDE_PASSWORD: $FROM_HOST}}}`,
)

examples(
  'vault-health-check-cannot-pass',
  String.raw`
+ compose.yml | services: {a: {image: "vault:1.12", healthcheck: {test: [CMD, vault, status]}}}
- compose.yml | services: {a: {image: "vault:1.12", healthcheck: {test: [CMD, vault, status]}, environment: [VAULT_ADDR]}}
- compose.yml | services: {a: {image: "vault:1.12", healthcheck: {test: [CMD, vault, status]}, command: server}}`,
)

examples(
  'container-has-docker-socket',
  String.raw`
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]}}
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", volumes: [{source: /run/docker.sock, target: /s}]}}
~ compose.yml | services: {cadvisor: {volumes: ["/var/run/docker.sock:/s"]}}
- compose.yml | services: {a: {volumes: ["./run:/run"]}}`,
)

examples(
  'container-has-privileges',
  String.raw`
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", privileged: true}}
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", cap_add: [SYS_ADMIN]}}
~ compose.yml | services: {cadvisor: {privileged: true}}
- compose.yml | services: {a: {build: ., cap_add: [IPC_LOCK]}}`,
)

examples(
  'container-mounts-credentials',
  String.raw`
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", volumes: ["~/.aws:/home/airflow/.aws:ro"]}}
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", volumes: ["$\{HOME}:/host"]}}
~ compose.yml | services: {a: {image: "apache/airflow:3.3.2", volumes: ["./secrets:/s"]}}
- compose.yml | services: {a: {volumes: ["~/.ssh/known_hosts:/k", "~/.aws/credentials:/c", "secrets:/s"]}}`,
)

examples(
  'container-secret-in-build-argument',
  String.raw`
+ Dockerfile | ARG GITHUB_TOKEN
+ compose.yml | services: {a: {build: {args: [PIP_PASSWORD]}}}
- Dockerfile | ARG AWS_ACCESS_KEY_ID
- Dockerfile | ARG TOKEN_URL`,
)

examples(
  'container-runs-as-root',
  String.raw`
~ Dockerfile | FROM spark:4\nUSER root
+ Dockerfile | FROM apache/airflow:3.3.2 AS base\nUSER root\nFROM base
- Dockerfile | FROM a:1\nUSER root\nUSER airflow
- Dockerfile | FROM a:1\nUSER root\nFROM b:1
+ compose.yml | services: {a: {image: "apache/airflow:3.3.2", user: "0:0"}}
+ values.yaml | uid: 0
- compose.yml | services: {airflow-init: {user: "0:0"}, a: {user: "$\{AIRFLOW_UID:-50000}:0"}}`,
)

examples(
  'container-image-without-version',
  String.raw`
~ compose.yml | services: {a: {image: "registry.example:5000/redis"}}
+ Dockerfile | ARG TAG=latest\nFROM apache/airflow:$TAG
- Dockerfile | FROM a@sha256:00 AS base\nFROM base
- compose.yml | services: {a: {image: own, build: .}}`,
)

const AIRFLOW = 'compose.yml | services: {a: {environment: {AIRFLOW__CORE__EXECUTOR: x},'

examples(
  'service-cannot-start',
  String.raw`
+ ${AIRFLOW} build: .}}
- ${AIRFLOW} build: .}} ;; Dockerfile | FROM a
- ${AIRFLOW} build: .}} ;; dockerfile | FROM a
+ ${AIRFLOW} build: {context: app, dockerfile: Own}}} ;; app/Dockerfile | FROM a
- ${AIRFLOW} build: {context: app/, dockerfile: ../Own}}} ;; app/a.txt | a ;; Own | FROM a
+ ${AIRFLOW} build: {context: app, dockerfile_inline: FROM a}}}
- ${AIRFLOW} build: {dockerfile_inline: FROM a}}}
- ${AIRFLOW} build: "https://git.example/a.git#main"}}
- ${AIRFLOW} build: "$\{APP}"}}
+ ${AIRFLOW} build: "$\{APP:-app}"}}
~ ${AIRFLOW} build: ., profiles: [debug]}}
~ ${AIRFLOW} build: ., image: "apache/airflow:3.3.2"}}
- ${AIRFLOW} build: .}} ;; compose.override.yml | services: {a: {build: {dockerfile: Own}}} ;; Own | FROM a
+ ${AIRFLOW} env_file: a.env}}
+ ${AIRFLOW} env_file: [{path: a.env}]}}
- ${AIRFLOW} env_file: [{path: a.env, required: false}]}}
- compose.yml | services: {shop: {build: .}}`,
)

examples(
  'airflow-does-not-read-vault',
  String.raw`
+ plenum.yaml | projects: {} ;; ${AIRFLOW} image: a}}
+ plenum.yaml | projects: {} ;; Dockerfile | FROM astrocrpublic.azurecr.io/runtime:3.1-1 ;; .env.example | VAULT:{}
+ plenum.yaml | projects: {} ;; ${AIRFLOW} image: a}} ;; .env.bak | VAULT:{}
~ plenum.yaml | projects: {} ;; airflow.cfg | [secrets]\nbackend =
~ plenum.yaml | projects: {} ;; .env | AIRFLOW__SECRETS__BACKEND=airflow.providers.microsoft.azure.secrets.key_vault.AzureKeyVaultBackend
- plenum.yaml | projects: {} ;; .env | VAULT:{}
- plenum.yaml | projects: {} ;; ${AIRFLOW} env_file: .plenum/airflow.env}}
- ${AIRFLOW} image: a}}`,
)

examples(
  'snowflake-password-login',
  String.raw`
+ plenum.yaml | projects: {sea: {connections: {lake: {conn_type: snowflake, password: {env: P}, extra: {account: a}}}}}
- plenum.yaml | projects: {sea: {connections: {lake: {conn_type: snowflake, password: {env: P}, extra: {private_key_content: {env: K}}}}}}
- plenum.yaml | projects: {sea: {connections: {lake: {conn_type: snowflake, password: {env: P}, extra: {env: E}}}}}
- plenum.yaml | projects: {sea: {connections: {lake: {conn_type: postgres, password: {env: P}}}}}
- plenum.yaml | projects: {sea: {connections: {lake: {conn_type: snowflake, password: {prompt: p}, rotate: {by: snowflake}}}}}
+ plenum.yaml | projects: {sea: {file: sea.yaml}} ;; sea.yaml | connections:\n  lake: {external: true} # plenum: snowflake (login, password)
+ plenum.yaml | projects:\n sea:\n  connections:\n   lake: # plenum: snowflake (password)\n    external: true
- plenum.yaml | projects:\n sea:\n  connections:\n   lake: {external: true} # plenum: snowflake (password, extra.private_key_file)
+ .env | AIRFLOW_CONN_LAKE=snowflake://loader:$\{P}@/public?account=a
- .env | AIRFLOW_CONN_LAKE=snowflake://loader:$\{P}@/public?authenticator=oauth
- .env | AIRFLOW_CONN_LAKE=snowflake://loader:eyJa.b.c@/public?account=a
- .env | AIRFLOW_CONN_LAKE=snowflake://loader:p@/?extra__snowflake__private_key_file=k
+ connections.json | {"lake": {"conn_type": "snowflake", "password": "p", "extra": "{\"private_key_file\": null}"}}
+ setup.sh | airflow connections add lake --conn-type snowflake --conn-password "$P"`,
)
