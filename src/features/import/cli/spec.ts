/** Defines `plenum import`. */
import { parsePort, parseVersion } from '../../../terminal/arguments.ts'
import { defineCommand } from '../../../terminal/command.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { DATABASE, KUBECTL, PROJECT_RULES, YES } from '../../../terminal/shared-options.ts'
import type { ImportOptions, ImportSource } from '../options.ts'

const SELECTION = {
  '--only <pattern>': {
    help: 'import only ids that match (with * and ?), or kind:pattern such as variable:report_*',
    repeat: true,
  },
  '--except <pattern>': { help: 'skip entries that match this pattern', repeat: true },
  ...PROJECT_RULES,
  '--with-defaults': "also import Airflow's unmodified default connections",
  '--open-teams': "do not warn that one team's Airflow entries become readable by all teams",
  '--names <how>': {
    help: 'how to import environment variables other than AIRFLOW_CONN_* and AIRFLOW_VAR_*',
    choices: ['secrets', 'variables', 'none'],
    default: 'secrets',
  },
  '--class <class>': {
    help: 'class of environment variables to import: secret (default), configuration or unknown',
    repeat: true,
  },
  '--spelling <case>': {
    help: 'case for ids from environment variables, unless a source, DAG or plenum.yaml shows it',
    choices: ['lower', 'upper'],
    default: 'lower',
  },
  '--prefer <source>': 'source to use when two sources have different values for an id',
} as const

const ACTION_OPTIONS = {
  '--dry-run': 'show the plan without changing anything',
  ...YES,
  '--overwrite': 'also overwrite entries in Vault that differ from the source',
  '--check': "only read the entries back with their clients' roles and compare them with the source",
  ...KUBECTL,
  '--kubectl': "read back as Airflow's service accounts, with tokens from kubectl's current context",
  '--finish [how]': {
    help: 'remove verified values from the source: blank or remove them',
    choices: ['blank', 'remove'],
    preset: 'blank',
  },
  '--moved <name>': {
    help: 'with --finish: also remove a variable whose program now reads Vault (supports * and ?)',
    repeat: true,
  },
  '--undo [id]': { help: 'restore what --finish removed (default: the latest clean-up)', preset: 'last' },
  '--list': 'with --undo: list the undo records',
  '--forget <id>': 'with --undo: permanently delete this undo record',
  '--restored': 'with --undo: confirm that this is the same database, after a move or restore',
  '--report <file>': 'also write the report to a .json, .md or .txt file',
  '--out <file>': 'write the declarations to this file instead of plenum.yaml',
  '--name <hub>': 'name of the hub, for a new plenum.yaml',
  '--airflow-version <version>': { help: 'version of Airflow, for a new plenum.yaml', parse: parseVersion },
  '--provider <version>': {
    help: 'version of apache-airflow-providers-hashicorp, for a new plenum.yaml',
    parse: parseVersion,
  },
  '--port <port>': { help: 'port for the embedded server, if it must be started', parse: parsePort },
  '--all': 'do not truncate long lists',
} as const

const WHAT = {
  '--what <objects>': {
    help: 'what the export files contain, if it cannot be detected',
    choices: ['connections', 'variables'],
  },
} as const

const COMMON = { ...SELECTION, ...ACTION_OPTIONS } as const

const runImport = async (source: ImportSource, options: ImportOptions, screen: Screen, paths: readonly string[]) =>
  (await import('./import.ts')).importCommand(source, options, screen, paths)

const SOURCES = [
  defineCommand({
    name: 'folder',
    summary: 'Import from all sources at the top level of a folder',
    description:
      'Finds and imports all supported sources in a folder: airflow.cfg or airflow.db (also in airflow/), .env files, the compose file and its override, Dockerfiles, devcontainer.json, connections.json and variables.json (or .yaml or .env), airflow_settings.yaml and values.yaml. If there are files such as .env.dev and .env.prod, reads the one that matches -e.',
    arguments: { '[dir]': { help: 'the folder to import from', default: '.' } },
    options: { ...WHAT, ...COMMON },
    examples: ['plenum import folder ~/airflow', 'plenum import folder ./hub --hub ./hub --dry-run'],
    run: (options, screen, { dir }) => runImport('folder', options, screen, [dir]),
  }),
  defineCommand({
    name: 'airflow-db',
    summary: "Import from Airflow's metadata database",
    description:
      "Reads the connection and variable tables of Airflow 2.7 to 3.3 on PostgreSQL, MySQL, MariaDB or SQLite. Needs only read access. Rows that cannot be decrypted are reported and skipped. The database URL and Fernet keys are taken from Airflow's environment, airflow.cfg and _CMD settings, unless you specify them.",
    options: { ...DATABASE, ...COMMON },
    examples: [
      'plenum import airflow-db --airflow-home ~/airflow',
      'PLENUM_IMPORT_DSN=postgresql://reader@db/airflow plenum import airflow-db --fernet-key-file key.txt',
      'plenum import airflow-db --airflow-home ~/airflow --check',
    ],
    run: (options, screen) => runImport('airflow-db', options, screen, []),
  }),
  defineCommand({
    name: 'env-file',
    summary: 'Import from .env files',
    description:
      'Parses .env files as python-dotenv does, without executing anything. AIRFLOW_CONN_* and AIRFLOW_VAR_* become connections and variables. Other names are classified as secret, configuration or unknown, and those in the classes selected with --class are imported as service secrets or variables.',
    arguments: { '<file...>': '.env files' },
    options: COMMON,
    examples: [
      'plenum import env-file .env',
      'plenum import env-file .env --project trading --class secret --class unknown',
    ],
    run: (options, screen, { file }) => runImport('env-file', options, screen, file),
  }),
  defineCommand({
    name: 'compose',
    summary: 'Import from compose files, Dockerfiles and devcontainer.json',
    description:
      'Reads compose files as docker compose does, merging multiple files in order. Supports environment, env_file, ${X:-default}, secrets, YAML anchors and merges, extends and include. Also reads ENV and ARG in Dockerfiles, and the environment in devcontainer.json. Nothing is executed.',
    arguments: { '<file...>': 'compose files (ordered as for -f), Dockerfiles or devcontainer.json' },
    options: COMMON,
    examples: [
      'plenum import compose docker-compose.yml',
      'plenum import compose docker-compose.yml docker-compose.prod.yml --dry-run',
    ],
    run: (options, screen, { file }) => runImport('compose', options, screen, file),
  }),
  defineCommand({
    name: 'airflow-export',
    summary: "Import files exported by Airflow's CLI",
    description:
      'Reads exports in JSON, YAML or id=URI format, and reports any information that each entry lost in that format. Also reads hand-written files for `airflow connections import`. Plenum detects from the name and contents of a file whether it contains connections or variables. If it cannot, pass --what.',
    arguments: { '<file...>': 'exported files' },
    options: { ...WHAT, ...COMMON },
    examples: [
      'plenum import airflow-export connections.json variables.json',
      'plenum import airflow-export secrets.env --what connections',
    ],
    run: (options, screen, { file }) => runImport('airflow-export', options, screen, file),
  }),
  defineCommand({
    name: 'airflow-settings',
    summary: "Import the Astro CLI's airflow_settings.yaml",
    description:
      'Reads the connections and variables in airflow_settings.yaml. Supports both the long and the short field names. Pools are not secrets and are not imported.',
    arguments: { '<file...>': 'airflow_settings.yaml' },
    options: COMMON,
    examples: ['plenum import airflow-settings airflow_settings.yaml'],
    run: (options, screen, { file }) => runImport('airflow-settings', options, screen, file),
  }),
  defineCommand({
    name: 'helm',
    summary: 'Import from Helm values and Kubernetes Secrets',
    description:
      "Reads values files for Airflow's official chart and the User-Community chart, with later files overriding earlier ones. Also reads Kubernetes manifests: Secrets, and the output of `helm template` and `kubectl get -o yaml`. Files encrypted with SOPS are decrypted in memory using your installed sops. Does not render templates or contact a cluster.",
    arguments: { '<file...>': 'values files (ordered as for --values) and manifests; - for standard input' },
    options: COMMON,
    examples: [
      'plenum import helm values.yaml values-prod.yaml --dry-run',
      'kubectl get secret,deployment,statefulset -o yaml | plenum import helm - --yes',
    ],
    run: (options, screen, { file }) => runImport('helm', options, screen, file),
  }),
  defineCommand({
    name: 'vault',
    summary: 'Import from another Vault, mount or path',
    description:
      'Reads a KV version 1 or 2 engine in this Vault or another one. With --with-versions, also imports every older version that still exists, oldest first.',
    options: {
      '--from-address <url>': "address of the source Vault (default: the hub's Vault)",
      '--from-token-file <file>': {
        help: 'file containing a token for the source Vault',
        env: 'PLENUM_IMPORT_TOKEN_FILE',
      },
      '--from-ca-cert <file>': "PEM file with the source Vault's CA certificate",
      '--from-namespace <name>': 'namespace in the source Vault',
      '--mount <path>': { help: 'mount to read', default: 'secret' },
      '--kv-version <n>': { help: 'KV version of the source mount', choices: ['1', '2'], default: '2' },
      '--prefix <path>': { help: 'folder to read; omit to read the whole mount', default: '' },
      '--connections-path <path>': { help: 'source folder that contains connections', default: 'airflow/connections' },
      '--variables-path <path>': { help: 'source folder that contains variables', default: 'airflow/variables' },
      '--projects-path <path>': { help: 'source folder that contains service secrets', default: 'projects' },
      '--with-versions': 'also import older versions',
      ...COMMON,
    },
    examples: [
      'plenum import vault --mount kv --kv-version 1',
      'plenum import vault --from-address https://old:8200 --prefix airflow',
    ],
    run: (options, screen) => runImport('vault', options, screen, []),
  }),
]

export const IMPORT_COMMAND = defineCommand({
  name: 'import',
  summary: "Import secrets from files, Airflow's database or another Vault",
  description:
    'Reads a source without changing it, and shows a plan. After you confirm, writes the values to Vault and the declarations to plenum.yaml. Then reads each entry back with the role that will use it, and compares every field with the source. Run the command again to resume an interrupted import. No secrets are written to disk along the way.',
  examples: [
    'plenum import airflow-db --airflow-home ~/airflow',
    'plenum import env-file .env --check',
    'plenum import env-file .env --finish',
  ],
  commands: SOURCES,
})
