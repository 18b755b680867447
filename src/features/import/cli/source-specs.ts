/** The help, arguments and options of each source that `plenum import` can read. */
import type { CommandSpec } from '../../../terminal/command.ts'
import type { ImportSource } from '../options.ts'
import { DATABASE } from '../../../terminal/shared-options.ts'
import { BACKEND_SOURCE, EXPORT_SOURCE, VAULT_SOURCE } from './options.ts'

export interface SourceSpec extends Pick<CommandSpec, 'description' | 'arguments' | 'options' | 'examples'> {
  readonly name: ImportSource
  /** A noun phrase for the source, used in command summaries. */
  readonly what: string
  /** Typical arguments, used in the examples for `import check` and `import finish`. */
  readonly usage: string
}

export const SOURCES: readonly SourceSpec[] = [
  {
    name: 'folder',
    what: 'all sources at the top level of a folder',
    usage: '.',
    description:
      'Finds and imports all supported sources in a folder: airflow.cfg or airflow.db (also in airflow/), .env files, the compose file and its override, Dockerfiles, devcontainer.json, connections.json and variables.json (or .yaml or .env), airflow_settings.yaml and values.yaml. If there are files such as .env.dev and .env.prod, reads the one that matches -e.',
    arguments: { '[dir]': { help: 'the folder to import from', default: '.' } },
    options: EXPORT_SOURCE,
    examples: ['plenum import folder ~/airflow', 'plenum import folder ./hub --hub ./hub --dry-run'],
  },
  {
    name: 'airflow-db',
    what: "Airflow's metadata database",
    usage: '--airflow-home ~/airflow',
    description:
      "Reads the connection and variable tables of Airflow 2.7 to 3.4 on PostgreSQL, MySQL, MariaDB or SQLite. Needs only read access. Rows that cannot be decrypted are reported and skipped. By default, the database URL and Fernet keys come from Airflow's environment variables, airflow.cfg and _CMD settings.",
    options: DATABASE,
    examples: [
      'plenum import airflow-db --airflow-home ~/airflow',
      'plenum import airflow-db --compose .',
      'PLENUM_IMPORT_DSN=postgresql://reader@db/airflow plenum import airflow-db --fernet-key-file key.txt',
    ],
  },
  {
    name: 'env-file',
    what: '.env files',
    usage: '.env',
    description:
      'Parses .env files as python-dotenv does, without executing anything. AIRFLOW_CONN_* and AIRFLOW_VAR_* become connections and variables. Every other name is classified as secret, configuration or unknown. Use --class to choose which classes to import as service secrets or variables.',
    arguments: { '<file...>': '.env files' },
    examples: [
      'plenum import env-file .env',
      'plenum import env-file .env --project trading --class secret --class unknown',
    ],
  },
  {
    name: 'compose',
    what: 'compose files, Dockerfiles and devcontainer.json',
    usage: 'docker-compose.yml',
    description:
      'Reads compose files as docker compose does, merging multiple files in order. Supports environment, env_file, ${X:-default}, secrets, YAML anchors and merges, extends and include. Also reads ENV and ARG in Dockerfiles, and the environment in devcontainer.json. Nothing is executed.',
    arguments: { '<file...>': 'compose files (later ones override earlier ones), Dockerfiles or devcontainer.json' },
    examples: [
      'plenum import compose docker-compose.yml',
      'plenum import compose docker-compose.yml docker-compose.prod.yml --dry-run',
    ],
  },
  {
    name: 'airflow-export',
    what: "files exported by Airflow's CLI",
    usage: 'connections.json',
    description:
      "Reads exports in JSON, YAML or id=URI format, and reports any data that the export format did not preserve. Also reads hand-written files for `airflow connections import`. Plenum uses a file's name and contents to tell connections from variables. If that fails, pass --what.",
    arguments: { '<file...>': 'exported files' },
    options: EXPORT_SOURCE,
    examples: [
      'plenum import airflow-export connections.json variables.json',
      'plenum import airflow-export secrets.env --what connections',
    ],
  },
  {
    name: 'airflow-settings',
    what: "the Astro CLI's airflow_settings.yaml",
    usage: 'airflow_settings.yaml',
    description:
      'Reads the connections and variables in airflow_settings.yaml. Supports both the long and the short field names. Pools are not secrets and are not imported.',
    arguments: { '<file...>': 'airflow_settings.yaml' },
    examples: ['plenum import airflow-settings airflow_settings.yaml'],
  },
  {
    name: 'helm',
    what: 'Helm values and Kubernetes Secrets',
    usage: 'values.yaml',
    description:
      "Reads values files for Airflow's official chart and the User-Community chart, with later files overriding earlier ones. Also reads Kubernetes manifests: Secrets, and the output of `helm template` and `kubectl get -o yaml`. Files encrypted with SOPS are decrypted in memory using your installed sops. Does not render templates or contact a cluster.",
    arguments: { '<file...>': 'values files (later ones override earlier ones) and manifests; - for standard input' },
    examples: [
      'plenum import helm values.yaml values-prod.yaml --dry-run',
      'kubectl get secret,deployment,statefulset -o yaml | plenum import helm - --yes',
    ],
  },
  {
    name: 'vault',
    what: 'another Vault, mount or path',
    usage: '--prefix airflow',
    description:
      'Reads a folder of a KV version 1 or 2 engine in this Vault or another one. With --with-versions, also imports every older version that still exists, oldest first.',
    options: VAULT_SOURCE,
    examples: [
      'plenum import vault --mount kv --kv-version 1 --prefix airflow',
      'plenum import vault --from-address https://old:8200 --prefix airflow',
    ],
  },
  {
    name: 'backend',
    what: "Airflow's current secrets backend",
    usage: '--compose .',
    description:
      "Reads AWS Secrets Manager, Google Secret Manager, Azure Key Vault or any other backend through your Airflow, with Airflow's own credentials. Looks up the ids that DAGs use, that plenum.yaml declares as external, and that you name, plus the options set with _SECRET. Other ids are not seen. Needs your consent to run Python where Airflow runs.",
    arguments: { '[id...]': 'further ids to look up: ID, connection:ID or variable:ID' },
    options: BACKEND_SOURCE,
    examples: [
      'plenum import backend --compose .',
      'plenum import backend connection:warehouse variable:region --airflow .venv/bin/python',
      'plenum import backend --kubectl --release airflow --namespace data',
    ],
  },
]
