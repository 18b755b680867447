/** Defines the commands that see and change entries. */
import { InvalidArgumentError } from 'commander'
import { defineCommand } from '../../../terminal/command.ts'
import {
  ADD_CONNECTION_OPTIONS,
  ADD_SECRET_OPTIONS,
  ADD_VARIABLE_OPTIONS,
  CHANGE_OPTIONS,
  DECLARE_OPTIONS,
  HISTORY_OPTIONS,
  LIST_OPTIONS,
  SET_OPTIONS,
  SHOW_OPTIONS,
  WHY_OPTIONS,
} from './options.ts'

const ID = { '<id>': 'conn_id, variable key or PROJECT/SECRET; connection:ID or variable:ID where both exist' } as const
const VALUE_HINT = 'a value is never an argument: leave it out to be asked for it, or pipe it to standard input'
const see = () => import('./see-entries.ts')
const change = () => import('./change-entry.ts')

function checkVersion(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('A version is a number that `plenum history ID` shows.')
}

export const LIST_COMMAND = defineCommand({
  name: 'list',
  summary: 'List connections, variables and secrets',
  description:
    'Lists the entries that you may see: where their values come from, version, age, and what needs somebody. Reads no value.',
  arguments: { '[text]': 'only ids that have this text' },
  options: LIST_OPTIONS,
  examples: ['plenum list', 'plenum list --problems -e prod', 'plenum list --older-than 90d'],
  run: async (options, screen, { text }) => (await see()).list(options, screen, text),
})

export const SHOW_COMMAND = defineCommand({
  name: 'show',
  summary: 'Show an entry, with its secrets masked',
  description: 'Shows the fields of an entry and where each comes from. Secrets are masked.',
  arguments: ID,
  options: SHOW_OPTIONS,
  examples: ['plenum show warehouse', 'plenum show warehouse --reveal password'],
  run: async (options, screen, { id }) => (await see()).show(options, screen, id),
})

export const WHY_COMMAND = defineCommand({
  name: 'why',
  summary: 'Explain why Airflow does or does not find an id',
  description:
    'Makes one look-up step by step as Airflow does, and says why it fails and what mends it. Exit 1 unless Airflow gets it from Vault.',
  arguments: ID,
  options: WHY_OPTIONS,
  examples: ['plenum why warehouse', 'plenum why variable:region --project analytics'],
  run: async (options, screen, { id }) => (await see()).why(options, screen, id),
})

export const SET_COMMAND = defineCommand({
  name: 'set',
  summary: 'Change one field of an entry',
  description:
    'Changes one field in Vault, and in plenum.yaml or the file of env_files that decides it. The value is asked for, or read from a file or standard input; it is never an argument.',
  arguments: {
    ...ID,
    '[field]': "password, host, extra.KEY, extra, uri, or a form's label such as database; a variable needs none",
  },
  excessHint: VALUE_HINT,
  options: SET_OPTIONS,
  examples: [
    'plenum set warehouse password',
    'plenum set warehouse password --yes < new-password',
    'plenum set gcp extra.keyfile_dict --from-file key.json',
    'plenum set warehouse extra.sslmode --unset',
  ],
  run: async (options, screen, { id, field }) => (await change()).set(options, screen, id, field),
})

export const ADD_COMMAND = defineCommand({
  name: 'add',
  summary: 'Add a connection, variable or service secret',
  description: 'Writes a new entry to Vault, and declares it in its project as external.',
  examples: ['plenum add connection warehouse', 'plenum add variable region', 'plenum add secret stripe'],
  commands: [
    defineCommand({
      name: 'connection',
      summary: 'Add a connection from a form, options, a URI or JSON',
      description:
        'Asks for the fields of the connection type that no option gives. Without a terminal and without --type, it reads a URI or JSON from standard input.',
      arguments: { '<id>': 'its conn_id' },
      excessHint: VALUE_HINT,
      options: ADD_CONNECTION_OPTIONS,
      examples: [
        'plenum add connection warehouse --project analytics',
        'plenum add connection warehouse --uri',
        'plenum add connection warehouse --yes < warehouse.json',
        'plenum add connection warehouse --type postgres --host db --database sales --login app --password-stdin --yes < password',
        'plenum add connection lake --type aws --role-arn arn:aws:iam::123456789012:role/airflow',
        'plenum add connection snow --type snowflake --private-key-file rsa_key.p8',
      ],
      run: async (options, screen, { id }) => (await change()).addConnection(options, screen, id),
    }),
    defineCommand({
      name: 'variable',
      summary: 'Add a variable',
      description: 'Asks for the value, or reads it from a file or standard input.',
      arguments: { '<key>': 'its key' },
      excessHint: VALUE_HINT,
      options: ADD_VARIABLE_OPTIONS,
      examples: ['plenum add variable region --project analytics'],
      run: async (options, screen, { key }) => (await change()).addVariable(options, screen, key),
    }),
    defineCommand({
      name: 'secret',
      summary: 'Add a service secret',
      description:
        "Adds a secret for a project's own services, which get it through `plenum exec`. Asks for its fields and their values. Without a terminal, it reads the value of one --field, or else a JSON object, from standard input.",
      arguments: { '<name>': 'NAME or PROJECT/NAME' },
      excessHint: VALUE_HINT,
      options: ADD_SECRET_OPTIONS,
      examples: [
        'plenum add secret stripe',
        'plenum add secret billing/stripe --field api_key --yes < key',
        'plenum add secret billing/stripe --yes < fields.json',
      ],
      run: async (options, screen, { name }) => (await change()).addSecret(options, screen, name),
    }),
  ],
})

export const EDIT_COMMAND = defineCommand({
  name: 'edit',
  summary: 'Edit an entry in your editor',
  description:
    'Opens the entry as JSON in $VISUAL or $EDITOR. Secrets stand behind placeholders that keep their value. Saves the fields that you change as `set` does.',
  arguments: ID,
  options: CHANGE_OPTIONS,
  examples: ['plenum edit warehouse'],
  run: async (options, screen, { id }) => (await change()).edit(options, screen, id),
})

export const DECLARE_COMMAND = defineCommand({
  name: 'declare',
  summary: 'Add entries that only Vault has to plenum.yaml',
  description:
    'Declares entries as external, as `plenum add` does. Without an id, declares all that were created in the web UI. Reads and changes no value.',
  arguments: { '[id...]': ID['<id>'] },
  options: DECLARE_OPTIONS,
  examples: ['plenum declare -e prod', 'plenum declare warehouse --project analytics'],
  run: async (options, screen, { id }) => (await import('./declare.ts')).declare(options, screen, id),
})

export const HISTORY_COMMAND = defineCommand({
  name: 'history',
  summary: 'Show who changed what',
  description:
    'Lists the recent changes of the hub, or the versions of one entry: who made each, with which command, and which fields changed. Reads no value.',
  arguments: { '[id]': ID['<id>'] },
  options: HISTORY_OPTIONS,
  examples: ['plenum history', 'plenum history warehouse', 'plenum history --since 7d --project analytics -e prod'],
  run: async (options, screen, { id }) => (await import('./history.ts')).history(options, screen, id),
})

export const RESTORE_COMMAND = defineCommand({
  name: 'restore',
  summary: 'Restore an older version or a removed entry',
  description:
    'Writes an older version as a new one, also into the files that decide its fields. Of a removed entry it takes back the deletion, and declares it again.',
  arguments: { ...ID, '<version>': { help: 'a number of `plenum history`', parse: checkVersion } },
  options: CHANGE_OPTIONS,
  examples: ['plenum restore warehouse 3'],
  run: async (options, screen, { id, version }) => (await change()).restore(options, screen, id, version),
})

export const REMOVE_COMMAND = defineCommand({
  name: 'remove',
  summary: 'Remove an entry',
  description:
    'Deletes the newest version softly, and takes the entry out of plenum.yaml. `plenum restore` brings both back.',
  arguments: ID,
  options: CHANGE_OPTIONS,
  examples: ['plenum remove warehouse'],
  run: async (options, screen, { id }) => (await change()).remove(options, screen, id),
})

export const RENAME_COMMAND = defineCommand({
  name: 'rename',
  summary: 'Rename an entry',
  description: 'Renames an entry in plenum.yaml and in Vault. Generated values and older versions move along.',
  arguments: { '<old>': ID['<id>'], '<new>': 'the new id' },
  options: CHANGE_OPTIONS,
  examples: ['plenum rename warehouse analytics_warehouse'],
  run: async (options, screen, ids) => (await change()).rename(options, screen, ids.old, ids.new),
})
