/** Tests doctor's findings in projects for Astro, Amazon MWAA and Cloud Composer. */
import { expect, it } from 'vitest'
import { examples } from '../examples.helper.ts'
import { gatherFacts } from '../gather.ts'
import { managedServicesOf } from '../managed.ts'
import { checkRules } from './index.ts'

const gather = (files: Record<string, string>) =>
  gatherFacts({ paths: Object.keys(files), read: (path) => files[path], isShared: () => true })

it.each<[Record<string, string>, string[], string?]>([
  [{ 'main.tf': 'resource "aws_mwaa_environment" "a" {\n  airflow_version = "2.10.3"\n}' }, ['mwaa'], '2.10.3'],
  [{ 'main.tf': 'module "a" {\n  source = "aws-ia/mwaa/aws"\n}' }, ['mwaa']],
  [{ 'stack.yml': "A:\n  Type: AWS::MWAA::Environment\n  Properties: { AirflowVersion: '3.0.6' }" }, ['mwaa'], '3.0.6'],
  [{ 'infra/cdk.json': '{}', 'infra/lib/a.ts': 'new mwaa.CfnEnvironment(this, "a", {})' }, ['mwaa']],
  [{ 'docker/local.yml': 'services:\n  a:\n    image: amazon/mwaa-local:2_8' }, ['mwaa']],
  [{ 'main.tf': 'resource "google_composer_environment" "a" {}' }, ['composer']],
  [
    { 'composer/a/config.json': '{"composer_image_version": "composer-3-airflow-2.10.5-build.1"}' },
    ['composer'],
    '2.10.5',
  ],
  [{ '.github/workflows/a.yml': 'steps:\n  - uses: astronomer/deploy-action@v0.9' }, ['astro']],
  [{ 'main.tf': '# resource "aws_mwaa_environment" "a" {}', 'a.sh': 'echo "then: astro deploy"' }, []],
  [{ 'composer.json': '{}', Makefile: 'a:\n\tcomposer install', 'tests/a.yml': 'Type: AWS::MWAA::Environment' }, []],
])('recognizes %j', async (files, services, airflow) => {
  const facts = await gather(files)
  expect([managedServicesOf(facts), facts.airflow]).toEqual([services, airflow])
})

const MWAA = String.raw`main.tf | resource "aws_mwaa_environment" "a" {\n  airflow_configuration_options = {\n`
const COMPOSER = String.raw`main.tf | resource "google_composer_environment" "a" {\n`
const ASTRO = '.astro/config.yaml | project: {} ;; Dockerfile | FROM astrocrpublic.azurecr.io/runtime:3.1-5'

examples(
  'settings-ignored-by-service',
  String.raw`
+ ${MWAA}    "secrets.backend_kwargs_cmd" = "cat /tmp/a"
+ ${MWAA}    "core.fernet_key_secret" = "platform/fernet"
- ${MWAA}    "secrets.backend_kwargs" = file("a")\n    "core.parallelism" = 4\n    # "core.fernet_key" = "a"
+ ${MWAA}} ;; startup_script/startup.sh | export AIRFLOW__SECRETS__BACKEND_KWARGS_CMD="cat /tmp/a"
- ${MWAA}} ;; startup_script/startup.sh | export AIRFLOW__CORE__PARALLELISM=4
- startup.sh | export AIRFLOW__SECRETS__BACKEND_KWARGS_CMD="cat /tmp/a"
+ ${COMPOSER}  env_variables = {\n    AIRFLOW__CORE__PARALLELISM = "4"\n  }
- ${COMPOSER}  env_variables = {\n    AIRFLOW_VAR_A = "4"\n  }\n  labels = { AIRFLOW__A__B = "c" }
+ ${COMPOSER}  airflow_config_overrides = {\n    secrets-backend_kwargs_cmd = "cat /tmp/a"\n  }
+ deploy.sh | gcloud composer environments update a --update-env-variables=A=b,AIRFLOW__SECRETS__BACKEND=c
- ${COMPOSER}} ;; composer/a/variables.env | AIRFLOW__CORE__PARALLELISM=4
+ ${ASTRO}\nENV AIRFLOW__SECRETS__BACKEND_KWARGS_CMD="cat /run/plenum/backend_kwargs.json"
- ${ASTRO} ;; .env | AIRFLOW__SECRETS__BACKEND_KWARGS_CMD="cat /run/plenum/backend_kwargs.json"`,
)

examples(
  'vault-credential-in-settings',
  String.raw`
+ ${MWAA}    "secrets.backend_kwargs" = "{\"secret_id\": \"5f1c-77ab\"}"
+ ${MWAA}    "secrets.backend_kwargs" = jsonencode({\n      secret_id = "5f1c-77ab"\n    })
+ ${MWAA}    "secrets.backend_kwargs" = <<END\n{"secret_id": "5f1c-77ab"}\nEND
- ${MWAA}    "secrets.backend_kwargs" = jsonencode({ secret_id = var.id })\n    password = "5f1c-77ab"
- ${MWAA}    "secrets.backend_kwargs" = jsonencode({ secret_id = "$\{var.id}" })
+ ${COMPOSER}  airflow_config_overrides = { secrets-backend_kwargs = "{\"token\": \"hvs.5f1c77ab\"}" }
+ a.yml | AirflowConfigurationOptions:\n  secrets.backend_kwargs: >-\n    {"secret_id": "5f1c-77ab"}
- a.yml | AirflowConfigurationOptions:\n  secrets.backend_kwargs: '{"secret_id": "{{resolve:secretsmanager:a}}"}'
+ options.json | {"secrets.backend": "a", "secrets.backend_kwargs": "{\"secret_id\":\"5f1c-77ab\"}"}
+ flags.json | {"--update-airflow-configs": {"secrets-backend_kwargs": "{\"secret_id\":\"5f1c-77ab\"}"}}`,
)

it('gives no advice that needs a shell, the database or pip where Airflow runs', async () => {
  const files = {
    'plenum.yaml': 'version: 1\nhub: quay\n',
    'requirements.txt': 'apache-airflow==2.10.3\n',
    'dags/a.py': 'from airflow.hooks.base import BaseHook\ndef a():\n    BaseHook.get_connection("quay")\n',
  }
  const adviceOf = async (more: Record<string, string>) =>
    JSON.stringify(checkRules(await gather({ ...files, ...more })))
  const [plain, managed] = [await adviceOf({}), await adviceOf({ 'a.tf': 'resource "aws_mwaa_environment" "a" {}' })]
  for (const advice of ['plenum run', '--dsn', 'cryptography']) {
    expect(plain).toContain(advice)
    expect(managed).not.toContain(advice)
  }
  expect(managed).toContain('plenum airflow config mwaa')
})
