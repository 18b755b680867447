/** The options of the commands that view and change entries. */
import { InvalidArgumentError } from 'commander'
import { parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN, KUBECTL, NO_AIRFLOW, RELEASE, STRICT_LOOKUPS, YES } from '../../../terminal/shared-options.ts'

export const CHANGE_OPTIONS = {
  ...YES,
  ...DRY_RUN,
} as const
export type ChangeFlags = Flags<typeof CHANGE_OPTIONS>

export type AddAlertFlags = Flags<typeof DRY_RUN>

export const REMOVE_OPTIONS = {
  '--to-database': "hand a variable back to Airflow's database: write its row first, and keep it in other environments",
  ...CHANGE_OPTIONS,
} as const
export type RemoveFlags = Flags<typeof REMOVE_OPTIONS>

const OWNER = {
  '--project <name>': 'project to add the entry to (default: the only project, or the project named in the id)',
} as const

export const DECLARE_OPTIONS = {
  '--project <name>': 'project to declare the entries in (default: the project where each entry was created)',
  ...CHANGE_OPTIONS,
} as const
export type DeclareFlags = Flags<typeof DECLARE_OPTIONS>

export const LIST_OPTIONS = {
  '--project <name>': 'only entries in this project',
  '--problems': 'only entries with a problem',
  '--older-than <time>': { help: 'only entries last written before this time: 90d, or a date', parse: parseMoment },
  '--deleted': 'only deleted entries',
} as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const SHOW_OPTIONS = {
  '--reveal [field]': { help: 'print only the value, or this field, IN PLAINTEXT', preset: 'value' },
} as const
export type ShowFlags = Flags<typeof SHOW_OPTIONS>

function parseLimit(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a positive integer.')
}

export const HISTORY_OPTIONS = {
  '--project <name>': 'only changes in this project',
  '--since <time>': { help: 'only changes since this time: 2h, 7d, or a date', parse: parseMoment },
  '--limit <count>': { help: 'maximum number of changes to list (default: 20)', parse: parseLimit },
} as const
export type HistoryFlags = Flags<typeof HISTORY_OPTIONS>

export const WHY_OPTIONS = {
  '--project <name>': "with `teams: apart`, simulate a lookup by this project's tasks (default: the entry's project)",
  ...NO_AIRFLOW,
  ...STRICT_LOOKUPS,
  ...KUBECTL,
  ...RELEASE,
} as const
export type WhyFlags = Flags<typeof WHY_OPTIONS>

export const VALUE_OPTIONS = {
  '--allow-invalid': 'store a value that fails a format check',
  ...CHANGE_OPTIONS,
} as const
export type ValueFlags = Flags<typeof VALUE_OPTIONS>

export const SET_OPTIONS = {
  '--from-file <path>': { help: 'read the value from this file', conflicts: ['unset'] },
  '--unset': 'remove the field',
  '--project <name>': "an environment variable's project, if there are several",
  '--as-json': { help: 'parse the value as JSON (for extra.KEY fields)', conflicts: ['unset'] },
  ...VALUE_OPTIONS,
} as const
export type SetFlags = Flags<typeof SET_OPTIONS>

const FIELD_OPTIONS = [
  'type',
  'host',
  'port',
  'schema',
  'database',
  'login',
  'description',
  'roleArn',
  'privateKeyFile',
  'extra',
  'passwordStdin',
] as const

export const ADD_CONNECTION_OPTIONS = {
  ...OWNER,
  '--uri': {
    help: 'prompt for a URI or JSON, or read it from standard input',
    conflicts: FIELD_OPTIONS,
  },
  '--from-file <path>': { help: 'read a URI or JSON from this file', conflicts: FIELD_OPTIONS },
  '--type <type>': 'connection type: postgres, http, aws, …',
  '--host <host>': 'host name',
  '--port <port>': 'port',
  '--database <name>': "database (Airflow's schema field; for Snowflake, extra.database)",
  '--schema <schema>': "Airflow's schema field",
  '--login <login>': 'user name',
  '--description <description>': 'description',
  '--role-arn <arn>': 'aws: the IAM role to assume',
  '--private-key-file <path>': 'snowflake, ssh, sftp, Google: the key file; the password is its passphrase',
  '--extra <json>': 'extra fields as a JSON object (must not contain secrets)',
  '--password-stdin': 'read the password from standard input',
  ...VALUE_OPTIONS,
} as const
export type AddConnectionFlags = Flags<typeof ADD_CONNECTION_OPTIONS>

export const ADD_VARIABLE_OPTIONS = {
  ...OWNER,
  '--from-file <path>': 'read the value from this file',
  ...VALUE_OPTIONS,
} as const
export type AddVariableFlags = Flags<typeof ADD_VARIABLE_OPTIONS>

export const ADD_ENV_OPTIONS = {
  '--as-file': 'give programs the path of a private file that has the value',
  '--setting': 'the value is not secret: do not mask it in logs',
  '--to <service>': { help: 'a compose service that gets it, or `airflow` (default: airflow)', repeat: true },
  '--name <name>': 'the name under which those compose services get it',
  ...ADD_VARIABLE_OPTIONS,
} as const
export type AddEnvFlags = Flags<typeof ADD_ENV_OPTIONS>

export const ADD_SECRET_OPTIONS = {
  ...OWNER,
  '--field <name>': { help: 'name of a field to set', repeat: true },
  '--from-file <path>': "read a JSON object from this file; with --field, read that field's value",
  ...VALUE_OPTIONS,
} as const
export type AddSecretFlags = Flags<typeof ADD_SECRET_OPTIONS>

export const ADD_PROJECT_OPTIONS = {
  '--owner <contact>': 'whom to ask about its entries; an email address also gets its alerts',
  ...DRY_RUN,
} as const
export type AddProjectFlags = Flags<typeof ADD_PROJECT_OPTIONS>
