import { describe, expect, it } from 'vitest'
import { examples } from '../examples.helper.ts'
import { gatherFacts } from '../gather.ts'
import { checkRules } from './index.ts'

const base64 = (text: string): string => Buffer.from(text).toString('base64')
const URI = 'postgres://u:Lamp-71x@db.kiln.example/a'
const SOPS = '"ENC[AES256_GCM,data:YQ==,iv:aXY=,tag:dGFn,type:str]"'

examples(
  'connection-password-in-repository',
  String.raw`+ deploy/prod.yml | data: {metadataConnection: {pass: Lamp-71x}}
+ prod.yml | airflow: {data: {brokerUrl: "redis://:Lamp-71x@redis:6379/0"}}
- prod.yml | data: {brokerUrl: "redis://redis:6379/0"}
~ values.yaml | data: {metadataConnection: {pass: postgres}}
+ values.yaml | data: {metadataConnection: {pass: postgres, host: db.kiln.example}}
+ a.yaml | webserver: {defaultUser: {password: Lamp-71x}}
+ airflow/values.yaml | postgresql: {auth: {postgresPassword: Lamp-71x}}
- grafana/values.yaml | postgresql: {auth: {postgresPassword: Lamp-71x}}
+ a.yaml | dags: {gitSync: {repo: "https://u:Lamp-71x@git.kiln.example/a.git"}}
- a.yaml | dags: {gitSync: {repo: "ssh://git@git.kiln.example:22/a.git", credentialsSecret: git}}
+ a.yaml | airflowVersion: 3.3.2\nconfig: {smtp: {smtp_password: Lamp-71x}}
+ a.yaml | airflowVersion: 3.3.2\nenv: [{name: AWS_SECRET_ACCESS_KEY, value: Lamp-71x}]
- a.yaml | airflowVersion: 3.3.2\nenv: [{name: TOKEN_FILE, value: /run/token}, {name: GIT_COMMIT, value: 9f2c41d07be5a3c8}]
+ a.yaml | extraSecrets:\n  git:\n    data: |\n      GITSYNC_PASSWORD: ${base64('Lamp-71x')}
- a.yaml | extraSecrets:\n  git:\n    data: |\n      GITSYNC_USERNAME: ${base64('deploy')}
+ connections.yaml | extraSecrets:\n  s:\n    stringData: |\n      {{- if .Values.a }}\n      K: postgres://u:Lamp-71x@{{ .Release.Name }}-db/a\n      {{- end }}
+ values.yaml | secret: [{envName: AIRFLOW_VAR_API_TOKEN, secretName: s, secretKey: K}]\nextraSecrets: {s: {stringData: "K: Lamp-71x"}}
+ a.yaml | airflow: {users: [{username: a, password: Lamp-71x}]}
+ a.yaml | airflow: {executor: CeleryExecutor}\nexternalDatabase: {password: Lamp-71x}
+ values.yaml | airflow: {executor: CeleryExecutor, connections: [{id: a, type: ftp, password: Lamp-71x}]}
- values.yaml | airflow: {executor: CeleryExecutor, connections: [{id: a, type: ftp, password: "$\{PW}"}]}
+ app.yaml | kind: Application\nspec:\n  source:\n    chart: airflow\n    helm:\n      values: |\n        redis: {password: Lamp-71x}
- app.yaml | kind: Application\nmetadata: {namespace: airflow}\nspec: {source: {chart: redis, helm: {valuesObject: {redis: {password: Lamp-71x}}}}}
+ app.yaml | kind: HelmRelease\nspec: {chart: {spec: {chart: airflow}}, values: {redis: {password: Lamp-71x}}}
+ helmfile.yaml | releases: [{name: a, chart: apache/airflow, values: [a.yaml, {redis: {password: Lamp-71x}}]}]
+ kustomization.yaml | helmCharts: [{name: airflow, valuesInline: {redis: {password: Lamp-71x}}}]
- values.yaml | workers: {env: [{name: AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS, value: '{"token":"ignored-by-plenum-agent"}'}]}
+ values.yaml | workers: {env: [{name: AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS, value: '{"token":"ignored-by-plenum-agent","password":"Lamp-71x"}'}]}
+ kustomization.yaml | secretGenerator: [{name: a, literals: ["AIRFLOW_CONN_A=${URI}"]}]
+ kustomization.yaml | secretGenerator: [{name: a, literals: [password=Lamp-71x]}]
+ kustomization.yaml | configMapGenerator: [{name: a, literals: ['AIRFLOW__CORE__SQL_ALCHEMY_CONN="${URI}"']}]
- kustomization.yaml | secretGenerator: [{name: a, literals: [user=deploy, "password=$\{PW}"], envs: [a.env]}]
+ a.yaml | kind: ConfigMap\ndata: {sql_alchemy_conn: "${URI}"}
+ chart/templates/a.yaml | kind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}\ndata:\n  AIRFLOW_CONN_A: ${URI}
- a.yaml | kind: ConfigMap\ndata: {sql_alchemy_conn: "postgres://airflow:airflow@db/a", secret_name: db}
+ a.sh | kubectl -n a create secret generic db \\n  --from-literal=connection=${URI}
+ a.sh | kubectl create secret generic db --from-literal 'password=Lamp-71x'
- a.sh | kubectl create secret generic db --from-literal=password="$PW" --from-literal=token=$(openssl rand -hex 16)
+ a.sh | helm upgrade a b --set executor=LocalExecutor,data.metadataConnection.pass=Lamp-71x
+ a.sh | helm upgrade a b --set-string config.smtp.smtp_password=Lamp-71x
- a.sh | helm upgrade a b --set data.metadataConnection.pass=$PW --set secret[0].secretKey=Lamp71,usePassword=true
+ airflow.cfg | [smtp]\nsmtp_password = Lamp-71x
+ airflow.cfg | [sentry]\nsentry_dsn = https://9f2c41d07be5a3c8@sentry.kiln.example/1
+ airflow.cfg | [database]\nsql_alchemy_conn_async = ${URI}
+ airflow.cfg | [database]\nsql_alchemy_engine_args = {"connect_args": {"password": "Lamp-71x"}}
- airflow.cfg | [smtp]\nsmtp_password = airflow\nsmtp_password_cmd = cat /run/smtp\n[sentry]\nsentry_dsn =
+ a.yaml | auth: {password: Lamp-71x, fernetKey: ""}
+ values.yaml | airflow: {image: a, db: {password: Lamp-71x}}
- values.yaml | airflow: {image: a, db: {secretKeys: {password: pw1}}}
+ dags/a.py | from airflow import DAG\nS3 = {"aws_secret_access_key": "Lamp-71x"}
+ dags/a.py | from airflow import DAG\nconnect(host="h", password='Lamp-71x')
- dags/a.py | from airflow import DAG\n# password = "Lamp-71x"\nf(password="DB_PASSWORD", secret_key="prod/db", passwd="dbPassword", api_key="{{ var.value.k }}")
+ dags/jobs/a.yml | sources: [{password: Lamp-71x}]
- dags/dbt/profiles.yml | a: {password: "{{ env_var('PW') }}"}
+ a.yaml | kind: List\nitems: [{kind: Secret, data: {connection: ${base64(URI)}}}]
+ secret.json | {"kind": "Secret", "data": {"AIRFLOW_CONN_A": "${base64(URI)}"}}
+ a.yaml | kind: Secret\nmetadata: {labels: {airflow.apache.org/variable-key: api_token}}\nstringData: {value: Lamp-71x}
+ chart/templates/a.yaml | {{- if .Values.a }}\nkind: Secret\nmetadata:\n  name: {{ .Release.Name }}\nstringData:\n  password: Lamp-71x\n{{- end }}
- chart/templates/a.yaml | kind: Secret\ndata:\n  password: {{ .Values.a }}
- a.yaml | kind: Secret\nstringData: {a_password: ${SOPS}, b_password: "<path:kv/a#b>", c_password: "ref+vault://kv/a#b"}
- a.yaml | kind: Secret\ndata: {a_password: "vault:kv/data/a#b", b_password: "$\{B}", c_password: "$argo-secret:c"}
- a.yaml | kind: Secret\nstringData: {id_rsa: "-----BEGIN OPENSSH PRIVATE KEY----- ${'X'.repeat(60)}"}
+ a.yaml | kind: Secret\nstringData: {id_rsa: "-----BEGIN OPENSSH PRIVATE KEY----- ${base64(URI)}"}
- a.yaml | kind: SealedSecret\nspec: {encryptedData: {AIRFLOW_VAR_TOKEN: AgBy3i4OJSWK}}
- values.yaml | data: {metadataConnection: {pass: ${SOPS}}, brokerUrl: ${SOPS}}`,
)

examples(
  'encryption-key-in-repository',
  String.raw`+ deploy/prod.yml | apiSecretKey: Lamp-71x
+ kustomization.yaml | secretGenerator: [{name: a, literals: [fernet-key=${base64('k'.repeat(32))}]}]
+ a.sh | helm install a b --set webserverSecretKey=Lamp-71x
+ values.yaml | auth: {secretKey: Lamp-71x, fernetKey: ""}
- values.yaml | auth: {secretKey: Lamp-71x}
+ app.yaml | kind: HelmRelease\nspec: {chart: {spec: {chart: airflow}}, values: {jwtSecret: Lamp-71x}}
+ a.yaml | kind: Secret\ndata: {AIRFLOW__API__SECRET_KEY: ${base64('Lamp-71x')}}
- values.yaml | apiSecretKey: "{{ .Values.key }}"`,
)

examples('settings-lost-to-quoting', String.raw`- values.yaml | config: {secrets: {backend_kwargs: ${SOPS}}}`)

const HUB = 'plenum.yaml | airflow: {options: {core.fernet_key: p/key}}'
examples(
  'option-hidden-by-chart',
  String.raw`+ ${HUB} ;; values.yaml | airflowVersion: 3.3.2
+ ${HUB} ;; a.yaml | airflow: {enableBuiltInSecretEnvVars: {AIRFLOW__CORE__FERNET_KEY: true}}
- ${HUB} ;; values.yaml | airflowVersion: 3.3.2 ;; prod.yaml | enableBuiltInSecretEnvVars: {AIRFLOW__CORE__FERNET_KEY: false}
- ${HUB} ;; vault/values.yaml | server: {ha: {enabled: true}}
- plenum.yaml | airflow: {options: {smtp.smtp_password: p/key}} ;; values.yaml | airflowVersion: 3.3.2`,
)

it('reports the Secret that contains a key, and the line of an option in a ConfigMap', async () => {
  const text = `kind: Secret\nmetadata: {name: db}\nstringData: {password: Lamp-71x}\n---\nkind: ConfigMap\ndata:\n  airflow.cfg: |\n    [smtp]\n    smtp_password = Lamp-71x\n`
  const facts = await gatherFacts({ paths: ['a.yaml'], read: () => text, isShared: () => true })
  expect(checkRules(facts).map(({ message, at }) => [message, at?.line])).toEqual([
    ['key password of Secret db contains a plaintext password', 3],
    ['AIRFLOW__SMTP__SMTP_PASSWORD contains a plaintext password', 9],
  ])
})

describe('a password in a string inside a string', () => {
  it('is reported once, at its own line', async () => {
    const text = `kind: Application\nspec:\n  source:\n    chart: airflow\n    helm:\n      values: |\n        extraSecrets:\n          s:\n            data: |\n              USER: YQ==\n              AIRFLOW_CONN_A: ${base64(URI)}\n`
    const facts = await gatherFacts({ paths: ['app.yaml'], read: () => text, isShared: () => true })
    expect(checkRules(facts)).toMatchObject([{ severity: 'error', id: 'AIRFLOW_CONN_A', at: { line: 11 } }])
  })
})
