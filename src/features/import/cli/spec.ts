/** Defines `plenum import`. */
import { parsePort, parseVersion } from '../../../terminal/arguments.ts'
import { defineCommand } from '../../../terminal/command.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { DATABASE, KUBECTL, PROJECT_RULES, YES } from '../../../terminal/shared-options.ts'
import type { ImportOptions, ImportSource } from '../options.ts'

const SELECTION = {
  '--only <pattern>': {
    help: 'import only what matches: an id with * and ?, or kind:pattern (variable:report_*)',
    repeat: true,
  },
  '--except <pattern>': { help: 'leave out what matches', repeat: true },
  ...PROJECT_RULES,
  '--with-defaults': "also import Airflow's own default connections that nobody has edited",
  '--open-teams': 'no warning that tasks of every team can read what belongs to one team in Airflow',
  '--names <how>': {
    help: 'what becomes of environment variables that are not Airflow objects',
    choices: ['secrets', 'variables', 'none'],
    default: 'secrets',
  },
  '--class <class>': {
    help: 'which of these variables: secret, configuration, unknown (default: secret)',
    repeat: true,
  },
  '--spelling <case>': {
    help: 'case of ids from names of environment variables, if no source, DAG or plenum.yaml shows it',
    choices: ['lower', 'upper'],
    default: 'lower',
  },
  '--prefer <source>': 'source to use if two have different values for one id',
} as const

const DOING = {
  '--dry-run': 'show what would be done and stop',
  ...YES,
  '--overwrite': 'also overwrite entries in Vault that differ from the source',
  '--check': 'only read everything back as its reader does, and compare it with the source',
  ...KUBECTL,
  '--kubectl': "read back as Airflow's service accounts, with tokens from kubectl's current context",
  '--finish [how]': {
    help: 'after a proven move: remove what is left in the source (blank, or remove)',
    choices: ['blank', 'remove'],
    preset: 'blank',
  },
  '--moved <name>': {
    help: 'with --finish: also remove a variable whose program now reads Vault; with * and ?',
    repeat: true,
  },
  '--undo [id]': { help: 'put back what --finish removed (default: the last one)', preset: 'last' },
  '--list': 'with --undo: show the records of what --finish removed',
  '--forget <id>': 'with --undo: remove such a record for good',
  '--restored': 'with --undo: the database is the same one, moved or restored since',
  '--report <file>': 'write the report too: .json, .md or .txt',
  '--out <file>': 'write the declarations to this file instead of plenum.yaml',
  '--name <hub>': 'name of the hub, for a new plenum.yaml',
  '--airflow-version <version>': { help: 'version of Airflow, for a new plenum.yaml', parse: parseVersion },
  '--provider <version>': {
    help: 'version of apache-airflow-providers-hashicorp, for a new plenum.yaml',
    parse: parseVersion,
  },
  '--port <port>': { help: 'port of the embedded server, if it has to be started for this', parse: parsePort },
  '--all': 'show every line of a long list',
} as const

const WHAT = {
  '--what <objects>': {
    help: 'content of exported files that do not show it themselves',
    choices: ['connections', 'variables'],
  },
} as const

const COMMON = { ...SELECTION, ...DOING } as const

const runImport = async (source: ImportSource, options: ImportOptions, screen: Screen, paths: readonly string[]) =>
  (await import('./import.ts')).importCommand(source, options, screen, paths)

const SOURCES = [
  defineCommand({
    name: 'folder',
    summary: 'Import from every source at the top of a folder',
    description:
      'Looks into a folder for what the other sources read, and imports all of it together: airflow.cfg or airflow.db (there or in airflow/), .env files, the compose file with its override, Dockerfiles, devcontainer.json, connections.json and variables.json (or yaml, env), airflow_settings.yaml, values.yaml. Of .env.dev and .env.prod it reads the one that -e names.',
    arguments: { '[dir]': { help: 'the folder', default: '.' } },
    options: { ...WHAT, ...COMMON },
    examples: ['plenum import folder ~/airflow', 'plenum import folder ./hub --hub ./hub --dry-run'],
    run: (options, screen, { dir }) => runImport('folder', options, screen, [dir]),
  }),
  defineCommand({
    name: 'airflow-db',
    summary: "Import from Airflow's metadata database",
    description:
      "Reads the tables connection and variable of Airflow 2.7 to 3.3 on PostgreSQL, MySQL or MariaDB, or SQLite, with a role that may only read. A row that cannot be decrypted is reported and the rest goes on. Airflow's environment, airflow.cfg and _CMD settings say where it is and with which keys; or give them yourself.",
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
      'Reads .env files as python-dotenv does, executing nothing. AIRFLOW_CONN_* and AIRFLOW_VAR_* become connections and variables; other names are classified as secret, configuration or unknown, and those of the wanted classes become secrets of a project or variables.',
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
      'Reads compose files as docker compose does: several in the order of its -f, environment, env_file, ${X:-default}, secrets, anchors and merges, extends and include. Also ENV and ARG of Dockerfiles, and the environment of devcontainer.json. Nothing is executed.',
    arguments: { '<file...>': 'compose files in the order of -f, Dockerfiles, devcontainer.json' },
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
      'Reads exports as JSON, YAML or lines of id=URI, and reports for each object what its format has lost. Files that people wrote for `airflow connections import` are read, too. Plenum sees from its content and its name what a file holds; if that is not clear, give --what.',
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
      'Reads connections and variables of airflow_settings.yaml, with the long names of its fields and the short ones. Pools are no secrets and stay there.',
    arguments: { '<file...>': 'airflow_settings.yaml' },
    options: COMMON,
    examples: ['plenum import airflow-settings airflow_settings.yaml'],
    run: (options, screen, { file }) => runImport('airflow-settings', options, screen, file),
  }),
  defineCommand({
    name: 'helm',
    summary: 'Import from Helm values and Kubernetes Secrets',
    description:
      "Reads the values of Airflow's official chart and of the User-Community one, later files over earlier ones, and Kubernetes manifests: Secrets, and the output of `helm template` and `kubectl get -o yaml`. A file that is encrypted with SOPS is decrypted in memory by your own sops. Nothing is rendered, and no cluster is contacted.",
    arguments: { '<file...>': 'values files in the order of --values, and manifests; - is standard input' },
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
      'Reads a KV engine, version 1 or 2, of this Vault or another one. With --with-versions it also imports every older version that still exists, oldest first.',
    options: {
      '--from-address <url>': 'the other Vault (default: this one)',
      '--from-token-file <file>': { help: 'file with a token of the other Vault', env: 'PLENUM_IMPORT_TOKEN_FILE' },
      '--from-ca-cert <file>': 'PEM file with the CA of the other Vault',
      '--from-namespace <name>': 'namespace of the other Vault',
      '--mount <path>': { help: 'mount to read', default: 'secret' },
      '--kv-version <n>': { help: 'KV version of that mount', choices: ['1', '2'], default: '2' },
      '--prefix <path>': { help: 'folder to read; all of the mount when left out', default: '' },
      '--connections-path <path>': { help: 'folder of connections in it', default: 'airflow/connections' },
      '--variables-path <path>': { help: 'folder of variables in it', default: 'airflow/variables' },
      '--projects-path <path>': { help: "folder of the projects' secrets in it", default: 'projects' },
      '--with-versions': 'also import the older versions',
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
    'Reads a source and changes nothing in it, shows the plan, and when it is accepted writes the values to Vault and the declarations to plenum.yaml; then reads every object back as its reader does and compares it field by field. Run again it finishes what was interrupted. No secret touches the disk on the way.',
  examples: [
    'plenum import airflow-db --airflow-home ~/airflow',
    'plenum import env-file .env --check',
    'plenum import env-file .env --finish',
  ],
  commands: SOURCES,
})
