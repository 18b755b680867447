/** Defines `plenum import` and its subcommands. */
import { type CommandSpec, defineCommand } from '../../../terminal/command.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { ImportOptions, ImportSource } from '../options.ts'
import { CHECK_OPTIONS, FINISH_OPTIONS, FORGET_OPTIONS, IMPORT_OPTIONS, PORT, UNDO_OPTIONS } from './options.ts'
import { SOURCES, type SourceSpec } from './source-specs.ts'

/** The arguments that a source can have. */
interface Paths {
  readonly dir?: string
  readonly file?: readonly string[]
  readonly id?: readonly string[]
}

async function run(
  source: ImportSource,
  options: ImportOptions,
  screen: Screen,
  { dir, id = [], file = id }: Paths,
): Promise<number> {
  return (await import('./import.ts')).importCommand(source, options, screen, dir === undefined ? file : [dir])
}

/** Adds a source's arguments and options to a command. */
function forSource({ arguments: args = {}, options }: SourceSpec, command: CommandSpec): CommandSpec {
  return { ...command, arguments: args, options: { ...options, ...command.options } }
}

function importCommandFor(source: SourceSpec): CommandSpec {
  const { name, what, description, examples } = source
  return forSource(
    source,
    defineCommand({
      name,
      group: 'Sources',
      summary: `Import from ${what}`,
      description,
      options: IMPORT_OPTIONS,
      examples,
      run: (options, screen, paths) => run(name, options, screen, paths),
    }),
  )
}

function checkCommandFor(source: SourceSpec): CommandSpec {
  const { name, what, usage } = source
  return forSource(
    source,
    defineCommand({
      name,
      group: 'Sources',
      summary: `Compare Vault with ${what}`,
      description: CHECK_DESCRIPTION,
      options: CHECK_OPTIONS,
      examples: [`plenum import check ${name} ${usage}`],
      run: (options, screen, paths) => run(name, { ...options, check: true }, screen, paths),
    }),
  )
}

function finishCommandFor(source: SourceSpec): CommandSpec {
  const { name, what, usage } = source
  return forSource(
    source,
    defineCommand({
      name,
      group: 'Sources',
      summary: `Clean up ${what}`,
      description: FINISH_DESCRIPTION,
      options: FINISH_OPTIONS,
      examples: [`plenum import finish ${name} ${usage} --dry-run`],
      run: ({ remove, ...options }, screen, paths) =>
        run(name, { ...options, finish: remove === true ? 'remove' : 'blank' }, screen, paths),
    }),
  )
}

const CHECK_DESCRIPTION =
  "Reads each entry from Vault and compares every field with the source. Logs in with the same role as the entry's client, such as Airflow. Changes nothing. Pass the same selection options that you used for the import."

const CHECK = defineCommand({
  name: 'check',
  summary: 'Verify that Vault has the same values as a source',
  description: CHECK_DESCRIPTION,
  examples: ['plenum import check env-file .env', 'plenum import check airflow-db --airflow-home ~/airflow'],
  commands: SOURCES.map(checkCommandFor),
})

const FINISH_DESCRIPTION =
  'Verifies each imported value in Vault, then removes it from the source. Shows what will be removed and asks for confirmation. Stores an undo record in Vault, so that `plenum import undo` can restore the values.'

const FINISH = defineCommand({
  name: 'finish',
  summary: 'Remove imported values from their source',
  description: FINISH_DESCRIPTION,
  examples: ['plenum import finish env-file .env', 'plenum import finish airflow-db --airflow-home ~/airflow --remove'],
  // Airflow cannot delete from a secrets backend.
  commands: SOURCES.filter(({ name }) => name !== 'backend').map(finishCommandFor),
})

const UNDO_LIST = defineCommand({
  name: 'list',
  summary: 'List the undo records',
  description: 'Lists the undo records that `plenum import finish` stored in Vault, newest first.',
  options: PORT,
  examples: ['plenum import undo list'],
  run: async (options, screen) => (await import('./import-undo.ts')).listCommand(options, screen),
})

const UNDO_FORGET = defineCommand({
  name: 'forget',
  summary: 'Permanently delete an undo record',
  description:
    'Deletes an undo record, including its copies of secrets. After that, you cannot undo the `plenum import finish` run that created the record.',
  arguments: { '<id>': 'the undo record, as shown by `plenum import undo list`' },
  options: FORGET_OPTIONS,
  examples: ['plenum import undo forget ID'],
  run: async (options, screen, { id }) => (await import('./import-undo.ts')).forgetCommand(id, options, screen),
})

const UNDO = defineCommand({
  name: 'undo',
  summary: 'Restore what `import finish` removed',
  description:
    'Restores the lines and rows that `plenum import finish` removed, then deletes the undo record. The entries remain in Vault.',
  arguments: { '[id]': 'the undo record to restore (default: the latest clean-up)' },
  options: UNDO_OPTIONS,
  examples: ['plenum import undo', 'plenum import undo --airflow-home ~/airflow --dry-run'],
  commands: [UNDO_LIST, UNDO_FORGET],
  async run({ folder, ...options }, screen, { id = 'last' }) {
    const { undoCommand } = await import('./import-undo.ts')
    const [source, paths] = folder === undefined ? (['airflow-db', []] as const) : (['folder', [folder]] as const)
    return undoCommand(id, source, options, screen, paths)
  },
})

export const IMPORT_COMMAND = defineCommand({
  name: 'import',
  summary: "Import secrets from files, Airflow's database or another store",
  description:
    'Reads a source without changing it, and shows a plan. After you confirm, writes the values to Vault and the declarations to plenum.yaml. Then reads each entry back as Airflow or your service would, and compares every field with the source. Run the command again to resume an interrupted import. No secrets are written to disk along the way.',
  examples: [
    'plenum import airflow-db --airflow-home ~/airflow',
    'plenum import check env-file .env',
    'plenum import finish env-file .env',
  ],
  commands: [...SOURCES.map(importCommandFor), CHECK, FINISH, UNDO],
})
