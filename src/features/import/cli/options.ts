/** The options of `plenum import` and its subcommands, grouped as in the help output. */
import { parsePort, parseVersion } from '../../../terminal/arguments.ts'
import { inGroup } from '../../../terminal/parameters.ts'
import { DATABASE, DRY_RUN, KUBECTL, PROJECT_RULES, YES } from '../../../terminal/shared-options.ts'

const { '--project <rule>': PROJECT, ...OTHER_PROJECT_RULES } = PROJECT_RULES

const FILTERS = {
  '--only <pattern>': {
    help: 'select only matching ids, such as report_* or variable:report_* (supports * and ?)',
    repeat: true,
  },
  '--except <pattern>': { help: 'skip entries that match this pattern', repeat: true },
  '--project <rule>': PROJECT,
} as const

const PREVIEW = { ...DRY_RUN, ...YES } as const

const SELECTION = inGroup('Selection options', {
  ...OTHER_PROJECT_RULES,
  '--with-defaults': "also import Airflow's unmodified default connections",
  '--open-teams': "do not warn when the import makes a team's entries readable by all teams",
  '--names <how>': {
    help: 'how to import environment variables other than AIRFLOW_CONN_* and AIRFLOW_VAR_*; with env, Airflow gets them',
    choices: ['secrets', 'env', 'variables', 'none'],
    default: 'secrets',
  },
  '--class <class>': {
    help: 'class of environment variables to import: secret, configuration or unknown (default: secret, or all with --names env)',
    repeat: true,
  },
  '--spelling <case>': {
    help: 'letter case for ids that are known only from an environment variable name',
    choices: ['lower', 'upper'],
    default: 'lower',
  },
  '--prefer <source>': 'source to use when two sources have different values for an id',
})

const NEW_HUB = inGroup('Options for plenum.yaml', {
  '--out <file>': 'write the declarations to this file instead of plenum.yaml',
  '--name <hub>': 'name of the hub, for a new plenum.yaml',
  '--airflow-version <version>': { help: 'version of Airflow, for a new plenum.yaml', parse: parseVersion },
  '--provider <version>': {
    help: 'version of apache-airflow-providers-hashicorp, for a new plenum.yaml',
    parse: parseVersion,
  },
})

export const PORT = {
  '--port <port>': { help: 'port for the embedded server, if it must be started', parse: parsePort },
} as const

const OTHER = inGroup('Other options', {
  ...KUBECTL,
  '--kubectl': "verify the import using Airflow's service accounts (uses kubectl's current context)",
  '--report <file>': 'also write the report to a .json, .md or .txt file',
  ...PORT,
  '--all': 'do not truncate long lists',
})

export const CHECK_OPTIONS = { ...FILTERS, ...SELECTION, ...OTHER } as const

// A clean-up writes no report.
const { '--report <file>': _, ...SOURCE_OPTIONS } = CHECK_OPTIONS

export const FINISH_OPTIONS = {
  ...PREVIEW,
  '--remove': 'delete lines and rows, instead of leaving a comment or an empty row',
  '--moved <name>': {
    help: 'also remove this variable, because the program that used it now reads Vault (supports * and ?)',
    repeat: true,
  },
  ...SOURCE_OPTIONS,
} as const

export const FORGET_OPTIONS = { ...PREVIEW, ...PORT } as const

export const UNDO_OPTIONS = {
  ...FORGET_OPTIONS,
  ...inGroup('Options for restoring database rows', {
    '--folder <dir>': 'read the database settings from this folder, as `import folder` does',
    ...DATABASE,
    '--restored': 'confirm that the database was moved, restored or reset since the clean-up',
  }),
} as const

export const IMPORT_OPTIONS = {
  ...PREVIEW,
  '--overwrite': 'also overwrite entries in Vault that differ from the source',
  ...FILTERS,
  ...SELECTION,
  ...inGroup('Selection options', {
    '--secret <name>': { help: 'with --names env, mask this variable in logs (supports * and ?)', repeat: true },
    '--setting <name>': { help: 'with --names env, do not mask this variable (supports * and ?)', repeat: true },
  }),
  ...NEW_HUB,
  ...OTHER,
} as const

export const EXPORT_SOURCE = {
  '--what <objects>': {
    help: 'what the export files contain, if it cannot be detected',
    choices: ['connections', 'variables'],
  },
} as const

export const BACKEND_SOURCE = {
  '--airflow <python>': "Airflow's Python interpreter on this machine",
  '--airflow-home <dir>': 'folder with the airflow.cfg of that Airflow',
  '--compose <dir>': {
    help: "ask the running containers of this folder's compose project",
    conflicts: ['airflow', 'airflowHome'],
  },
  '--release <name>': 'with --kubectl, the Helm release whose pods to ask',
  '--namespace <name>': "with --kubectl, the release's namespace",
} as const

export const VAULT_SOURCE = {
  '--from-address <url>': "address of the source Vault (default: the hub's Vault)",
  '--from-token-file <file>': { help: 'file containing a token for the source Vault', env: 'PLENUM_IMPORT_TOKEN_FILE' },
  '--mount <path>': { help: 'mount to read', default: 'secret' },
  '--kv-version <n>': { help: 'KV version of the source mount', choices: ['1', '2'], default: '2' },
  '--prefix <path>': 'folder or secret to read (required)',
  ...inGroup('Source options', {
    '--from-ca-cert <file>': "PEM file with the source Vault's CA certificate",
    '--from-namespace <name>': 'namespace in the source Vault',
    '--connections-path <path>': { help: 'source folder that contains connections', default: 'airflow/connections' },
    '--variables-path <path>': { help: 'source folder that contains variables', default: 'airflow/variables' },
    '--projects-path <path>': { help: 'source folder that contains service secrets', default: 'projects' },
    '--with-versions': 'also import older versions',
  }),
} as const
