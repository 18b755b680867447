/** The options of the commands that see and change entries. */
import { InvalidArgumentError } from 'commander'
import { parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { YES } from '../../../terminal/shared-options.ts'

export const CHANGE_OPTIONS = {
  ...YES,
  '--dry-run': 'only show what would change',
} as const
export type ChangeFlags = Flags<typeof CHANGE_OPTIONS>

const OWNER = {
  '--project <name>': 'the project that gets it (default: the only one, or the one that the id names)',
} as const

export const DECLARE_OPTIONS = {
  '--project <name>': 'the project that gets them (default: the one that each was created in)',
  ...CHANGE_OPTIONS,
} as const
export type DeclareFlags = Flags<typeof DECLARE_OPTIONS>

export const LIST_OPTIONS = {
  '--project <name>': 'only this project',
  '--problems': 'only entries with a problem',
  '--older-than <time>': { help: 'only what was last written before: 90d, or a date', parse: parseMoment },
  '--deleted': 'only what is deleted',
} as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const SHOW_OPTIONS = {
  '--reveal <field>': 'print the value of this field IN PLAINTEXT, and nothing else',
} as const
export type ShowFlags = Flags<typeof SHOW_OPTIONS>

function parseLimit(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a whole number from 1.')
}

export const HISTORY_OPTIONS = {
  '--project <name>': 'only changes in this project',
  '--since <time>': { help: 'only changes since this time: 2h, 7d, or a date', parse: parseMoment },
  '--limit <count>': { help: 'maximum number of changes to list (default: 20)', parse: parseLimit },
} as const
export type HistoryFlags = Flags<typeof HISTORY_OPTIONS>

export const WHY_OPTIONS = {
  '--project <name>': 'with teams apart: the project whose task asks (default: the owner)',
} as const
export type WhyFlags = Flags<typeof WHY_OPTIONS>

export const SET_OPTIONS = {
  '--from-file <path>': { help: 'read the value from this file', conflicts: ['unset'] },
  '--unset': 'remove the field',
  '--as-json': { help: 'the value for a key of extra is JSON', conflicts: ['unset'] },
  ...CHANGE_OPTIONS,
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
    help: 'ask for a URI or JSON, or read it from standard input',
    conflicts: FIELD_OPTIONS,
  },
  '--from-file <path>': { help: 'read a URI or JSON from this file', conflicts: FIELD_OPTIONS },
  '--type <type>': 'conn_type: postgres, http, aws, …',
  '--host <host>': 'host name',
  '--port <port>': 'port',
  '--database <name>': "database (Airflow's schema field; for Snowflake, extra.database)",
  '--schema <schema>': "Airflow's schema field",
  '--login <login>': 'user name',
  '--description <description>': 'description',
  '--role-arn <arn>': 'aws: the IAM role to assume',
  '--private-key-file <path>': 'snowflake: log in with this PEM key; the password is its passphrase',
  '--extra <json>': 'a JSON object without secrets',
  '--password-stdin': 'read the password from standard input',
  ...CHANGE_OPTIONS,
} as const
export type AddConnectionFlags = Flags<typeof ADD_CONNECTION_OPTIONS>

export const ADD_VARIABLE_OPTIONS = {
  ...OWNER,
  '--from-file <path>': 'read the value from this file',
  ...CHANGE_OPTIONS,
} as const
export type AddVariableFlags = Flags<typeof ADD_VARIABLE_OPTIONS>

export const ADD_SECRET_OPTIONS = {
  ...OWNER,
  '--field <name>': { help: 'a field to enter', repeat: true },
  '--from-file <path>': 'read the value of the --field, or else a JSON object, from this file',
  ...CHANGE_OPTIONS,
} as const
export type AddSecretFlags = Flags<typeof ADD_SECRET_OPTIONS>
