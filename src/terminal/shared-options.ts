/** Options that commands of several features take. */

export const YES = { '-y, --yes': 'do it without asking' } as const

/** Its values go to `findAuditLogs`. */
export const AUDIT_LOG = {
  '--audit-log <path>': {
    help: "a node's audit file or its folder; rotated files beside it are read too",
    repeat: true,
  },
} as const

/** Which Airflow database is meant. */
export const DATABASE = {
  '--airflow-home <dir>': 'home of the Airflow whose settings are used (default: AIRFLOW_HOME, else ~/airflow)',
  '--dsn <url>': {
    help: 'URL of the database, as SQLAlchemy writes it; better in PLENUM_IMPORT_DSN',
    env: 'PLENUM_IMPORT_DSN',
  },
  '--fernet-key-file <file>': 'file with the Fernet key, or several with commas between',
  '--schema <name>': 'PostgreSQL schema of the tables, when it is not the usual one',
  '--write-dsn <url>': {
    help: 'the same database with a user who may write, to change rows',
    env: 'PLENUM_IMPORT_WRITE_DSN',
  },
} as const

/** Which project an entry goes to. */
export const PROJECT_RULES = {
  '--project <rule>': {
    help: 'PATTERN=PROJECT, or PROJECT for everything that no rule and no map assigns',
    repeat: true,
  },
  '--project-map <file>': 'YAML, JSON or CSV file that maps ids or patterns to projects',
  '--dags <dir>': 'folder of DAGs: an id that only one subfolder mentions goes to its project',
  '--holding <project>': { help: 'project for everything that nothing else assigns', default: 'unassigned' },
} as const

export const RELEASE = {
  '--release <name>': 'the Helm release (default: what the accounts in plenum.yaml suggest, else airflow)',
  '--namespace <name>': 'its Kubernetes namespace (default: the one in plenum.yaml, else airflow)',
} as const

export const KUBECTL = {
  '--kubectl': 'use kubectl with its current context, without asking',
  '--kube-context <name>': 'the same, with this context',
} as const
