/** Options shared by the commands of several features. */
import { parseDuration } from './arguments.ts'

export const YES = { '-y, --yes': 'skip the confirmation prompt' } as const

export const NO_AIRFLOW = { '--no-airflow': 'check only from this machine, without asking Airflow' } as const
export const STRICT_LOOKUPS = { '--strict': 'also fail if Airflow could not be asked' } as const

export const ACCEPT_VAULT = {
  '--accept-vault [names]': {
    help: 'connect Airflow for the first time even if it then gets other values: all, or these, separated by commas',
    preset: '*',
    parse: (text: string): readonly string[] => text.split(',').map((name) => name.trim()),
  },
} as const

export const DRY_RUN = { '--dry-run': 'show what would change without changing anything' } as const

/** The `--audit-log` option. Pass its values to `findAuditLogs`. */
export const AUDIT_LOG = {
  '--audit-log <path>': {
    help: "a node's audit log file or folder; rotated files next to it are read too",
    repeat: true,
  },
} as const

/** Options that select the Airflow database. */
export const DATABASE = {
  '--compose <dir>': {
    help: "reach the database through the containers of this folder's compose project",
    conflicts: ['airflowHome', 'dsn', 'schema'],
  },
  '--airflow-home <dir>': 'Airflow home to read settings from (default: AIRFLOW_HOME, or else ~/airflow)',
  '--dsn <url>': {
    help: 'SQLAlchemy URL of the database; prefer setting PLENUM_IMPORT_DSN',
    env: 'PLENUM_IMPORT_DSN',
  },
  '--fernet-key-file <file>': 'file with the Fernet key, or several comma-separated keys',
  '--schema <name>': 'PostgreSQL schema of the tables, if not the default',
  '--write-dsn <url>': {
    help: 'database URL with write access, used to change rows (must be the same database)',
    env: 'PLENUM_IMPORT_WRITE_DSN',
  },
} as const

/** Options that assign entries to projects. */
export const PROJECT_RULES = {
  '--project <rule>': {
    help: 'PATTERN=PROJECT, or just PROJECT as the default for unmatched entries',
    repeat: true,
  },
  '--project-map <file>': 'YAML, JSON or CSV file that maps ids or patterns to projects',
  '--dags <dir>': "DAG folder; if only one subfolder uses an entry, the entry goes to that subfolder's project",
  '--holding <project>': 'project for all other entries (default: the only project, or one without a team)',
} as const

export const RELEASE = {
  '--release <name>': 'Helm release (default: inferred from the service accounts in plenum.yaml, or else airflow)',
  '--namespace <name>': 'Kubernetes namespace of the release (default: from plenum.yaml, or else airflow)',
} as const

export const KUBECTL = {
  '--kubectl': 'use kubectl with its current context, without prompting',
  '--kube-context <name>': 'use kubectl with this context, without prompting',
} as const

export const CERTIFICATE_LIFETIME = {
  '--certificate-lifetime <duration>': {
    help: 'lifetime of the certificates that Plenum issues, at least 3m (default: 365d)',
    parse: parseDuration,
  },
} as const
