/** Defines the commands that view and change entries. */
import { InvalidArgumentError } from 'commander'
import { defineCommand } from '../../../terminal/command.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'
import {
  ADD_CONNECTION_OPTIONS,
  ADD_ENV_OPTIONS,
  ADD_PROJECT_OPTIONS,
  ADD_SECRET_OPTIONS,
  ADD_VARIABLE_OPTIONS,
  CHANGE_OPTIONS,
  DECLARE_OPTIONS,
  HISTORY_OPTIONS,
  LIST_OPTIONS,
  REMOVE_OPTIONS,
  SET_OPTIONS,
  SHOW_OPTIONS,
  VALUE_OPTIONS,
  WHY_OPTIONS,
} from './options.ts'

const ID = { '<id>': 'conn_id, variable key or PROJECT/SECRET; use connection:ID or variable:ID if ambiguous' } as const
const NAME = { '<id>': `an environment variable's name, or a ${ID['<id>']}` } as const
const VALUE_HINT =
  'values cannot be passed as arguments: omit the value to be prompted for it, or pipe it to standard input'
const see = () => import('./view-entries.ts')
const change = () => import('./change-entry.ts')

function checkVersion(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a version number, as listed by `plenum history ID`.')
}

export const LIST_COMMAND = defineCommand({
  name: 'list',
  summary: 'List connections, variables and secrets',
  description:
    "Lists the entries that you have access to. Shows each entry's source, version, age and problems. Does not read secret values.",
  arguments: { '[text]': 'only entries whose id contains this text' },
  options: LIST_OPTIONS,
  examples: ['plenum list', 'plenum list --problems -e prod', 'plenum list --older-than 90d'],
  run: async (options, screen, { text }) => (await see()).list(options, screen, text),
})

export const SHOW_COMMAND = defineCommand({
  name: 'show',
  summary: 'Show an entry, with its secrets masked',
  description: 'Shows the fields of an entry and where each comes from. Secrets are masked.',
  arguments: NAME,
  options: SHOW_OPTIONS,
  examples: ['plenum show warehouse', 'plenum show warehouse --reveal password', 'plenum show API_KEY --reveal'],
  run: async (options, screen, { id }) => (await see()).show(options, screen, id),
})

export const WHY_COMMAND = defineCommand({
  name: 'why',
  summary: 'Explain why Airflow does or does not find an id',
  description:
    "Traces the lookup of an id from this machine, then asks Airflow which source it gets the id from. If the lookup fails, explains why and how to fix it. Exits with status 1 if the entry cannot be read, or if Airflow does not get Vault's value.",
  arguments: NAME,
  options: WHY_OPTIONS,
  examples: ['plenum why warehouse', 'plenum why variable:region --project analytics'],
  run: async (options, screen, { id }) => (await import('./why.ts')).why(options, screen, id),
})

export const SET_COMMAND = defineCommand({
  name: 'set',
  summary: 'Set an environment variable, or one field of an entry',
  description:
    'Changes one field in Vault, and in the file that defines it (plenum.yaml or a file in env_files). A new name in upper case becomes an environment variable. Prompts for the value, or reads it from a file or standard input. The value cannot be passed as an argument.',
  arguments: {
    ...NAME,
    '[field]': 'password, host, extra.KEY, extra, uri, or a form label such as database; omit for a variable',
  },
  excessHint: VALUE_HINT,
  options: SET_OPTIONS,
  examples: [
    'plenum set API_KEY',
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
  description:
    'Writes a new entry to Vault, and declares the entry in its project with `external: true`. The values are stored only in Vault. A comment records the connection type and the field names, so that teammates are asked for the same fields.',
  examples: ['plenum add connection warehouse', 'plenum add variable region', 'plenum add secret stripe'],
  commands: [
    defineCommand({
      name: 'project',
      summary: 'Add an empty project to plenum.yaml',
      description: "Edits only plenum.yaml. The next `plenum apply` or `plenum up` creates the project's roles.",
      arguments: { '<name>': 'lower-case letters, digits, `-` and `_`' },
      options: ADD_PROJECT_OPTIONS,
      examples: ['plenum add project trading --owner trading@example.com'],
      run: async (options, screen, { name }) => (await import('./declare.ts')).addProject(options, screen, name),
    }),
    defineCommand({
      name: 'connection',
      summary: 'Add a connection from prompts, options, a URI or JSON',
      description:
        'Prompts for any connection fields that you do not pass as options. When run without a terminal and without --type, reads a URI or JSON from standard input.',
      arguments: { '<id>': 'the connection id (conn_id)' },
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
      description: 'Prompts for the value, or reads it from a file or standard input.',
      arguments: { '<key>': 'the variable key' },
      excessHint: VALUE_HINT,
      options: ADD_VARIABLE_OPTIONS,
      examples: ['plenum add variable region --project analytics'],
      run: async (options, screen, { key }) => (await change()).addVariable(options, screen, key),
    }),
    defineCommand({
      name: 'env',
      summary: 'Add an environment variable',
      description:
        'Adds a variable that Airflow, `plenum run` and `plenum exec` get when they start. Prompts for the value, or reads it from a file or standard input.',
      arguments: { '<name>': 'NAME or PROJECT/NAME' },
      excessHint: VALUE_HINT,
      options: ADD_ENV_OPTIONS,
      examples: [
        'plenum add env API_KEY',
        'plenum add env GOOGLE_APPLICATION_CREDENTIALS --as-file --from-file key.json',
      ],
      run: async (options, screen, { name }) => (await change()).addEnv(options, screen, name),
    }),
    defineCommand({
      name: 'alert',
      summary: 'Keep a connection or variable in memory, so that alerts survive an outage',
      description:
        'Lists an entry under `airflow.alerts` in plenum.yaml. While Vault is unavailable, failure callbacks, notifiers and e-mail then get the copy that Airflow read when it started. Tasks never do.',
      arguments: { '<id>': "a connection's ID, or variable:ID" },
      options: DRY_RUN,
      examples: ['plenum add alert smtp_default', 'plenum add alert variable:telegram_token'],
      run: async (options, screen, { id }) => (await change()).addAlert(options, screen, id),
    }),
    defineCommand({
      name: 'secret',
      summary: 'Add a service secret',
      description:
        "Adds a secret for a project's own services, which receive it through `plenum exec`. Prompts for the field names and values. Without a terminal, reads standard input instead: a JSON object by default, or one field's value if you pass --field.",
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
    'Opens the entry as JSON in $VISUAL or $EDITOR. Secrets are shown as placeholders; leave a placeholder unchanged to keep its value. Changed fields are saved in the same way as with `plenum set`.',
  arguments: ID,
  options: VALUE_OPTIONS,
  examples: ['plenum edit warehouse'],
  run: async (options, screen, { id }) => (await change()).edit(options, screen, id),
})

export const DECLARE_COMMAND = defineCommand({
  name: 'declare',
  summary: 'Add entries that exist only in Vault to plenum.yaml',
  description:
    'Declares entries in their projects with `external: true`, as `plenum add` does. Their values stay only in Vault, and are not read or changed. Without an id, declares all entries that were created in a UI, and in a shared Vault also those that `plenum adopt` found on its host. In a shared Vault other than `dev`, they are declared for that environment only.',
  arguments: { '[id...]': ID['<id>'] },
  options: DECLARE_OPTIONS,
  examples: ['plenum declare -e prod', 'plenum declare warehouse --project analytics'],
  run: async (options, screen, { id }) => (await import('./declare.ts')).declare(options, screen, id),
})

export const HISTORY_COMMAND = defineCommand({
  name: 'history',
  summary: 'Show who changed what',
  description:
    "Lists the hub's recent changes, or the versions of one entry. Shows who made each change, with which command, and which fields changed. Does not read secret values.",
  arguments: { '[id]': NAME['<id>'] },
  options: HISTORY_OPTIONS,
  examples: ['plenum history', 'plenum history warehouse', 'plenum history --since 7d --project analytics -e prod'],
  run: async (options, screen, { id }) => (await import('./history.ts')).history(options, screen, id),
})

export const RESTORE_COMMAND = defineCommand({
  name: 'restore',
  summary: 'Restore an older version or a removed entry',
  description:
    "Saves a copy of an older version as the newest version, and updates the files that define the entry's fields. If the entry was removed, undeletes it in Vault and restores its declaration.",
  arguments: { ...NAME, '<version>': { help: 'a version number from `plenum history`', parse: checkVersion } },
  options: CHANGE_OPTIONS,
  examples: ['plenum restore warehouse 3'],
  run: async (options, screen, { id, version }) => (await change()).restore(options, screen, id, version),
})

export const REMOVE_COMMAND = defineCommand({
  name: 'remove',
  summary: 'Remove an entry',
  description:
    'Soft-deletes the newest version in Vault and removes the entry from plenum.yaml. Run `plenum restore` to undo both.',
  arguments: NAME,
  options: REMOVE_OPTIONS,
  examples: ['plenum remove warehouse', 'plenum remove variable:last_run --to-database'],
  run: async (options, screen, { id }) => (await change()).remove(options, screen, id),
})

export const RENAME_COMMAND = defineCommand({
  name: 'rename',
  summary: 'Rename an entry or environment variable',
  description:
    'Renames an entry in plenum.yaml and in Vault. Generated values and older versions are preserved, and the next apply renames it in each other environment. An environment variable is renamed in plenum.yaml alone, for all environments.',
  arguments: { '<old>': ID['<id>'], '<new>': 'the new id' },
  options: CHANGE_OPTIONS,
  examples: ['plenum rename warehouse analytics_warehouse'],
  run: async (options, screen, ids) => (await change()).rename(options, screen, ids.old, ids.new),
})
