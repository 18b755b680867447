/** The everyday commands in the command tree: each is about one entry, except for `list`. */
import { Argument, InvalidArgumentError, Option } from 'commander'
import { parseMoment } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

const id = (name = '<id>'): Argument =>
  new Argument(name, 'conn_id, variable key or PROJECT/SECRET; connection:ID or variable:ID where both exist')
const changing = (): Option[] => [
  new Option('-y, --yes', 'do it without asking'),
  new Option('--dry-run', 'only show what would change'),
]
const owner = (): Option =>
  new Option('--project <name>', 'the project that gets it (default: the only one, or the one that the id names)')
const see = () => import('./see-entries.ts')
const change = () => import('./change-entry.ts')

function checkVersion(text: string): string {
  if (/^[1-9]\d{0,14}$/.test(text)) return text
  throw new InvalidArgumentError('A version is a number that `plenum history ID` shows.')
}

export const ENTRY_COMMANDS: readonly CommandSpec[] = [
  {
    name: 'list',
    summary: 'what the hub has, and what needs somebody',
    description:
      'Lists the entries that you may see: where their values come from, version, age, and what needs somebody. Reads no value.',
    arguments: [new Argument('[text]', 'only ids that have this text')],
    options: [
      new Option('--project <name>', 'only this project'),
      new Option('--problems', 'only what needs somebody'),
      new Option('--older-than <time>', 'only what was last written before: 90d, or a date').argParser(parseMoment),
      new Option('--deleted', 'only what is deleted'),
    ],
    examples: ['plenum list', 'plenum list --problems -e prod', 'plenum list --older-than 90d'],
    run: async (options, screen, text) => (await see()).list(options, screen, text?.toString()),
  },
  {
    name: 'show',
    summary: 'one entry, with its secrets masked',
    description: 'Shows the fields of an entry and where each comes from. Secrets are masked.',
    arguments: [id()],
    options: [new Option('--reveal <field>', 'print the value of this field IN CLEAR, and nothing else')],
    examples: ['plenum show warehouse', 'plenum show warehouse --reveal password'],
    run: async (options, screen, name) => (await see()).show(options, screen, String(name)),
  },
  {
    name: 'why',
    summary: 'why Airflow finds an id, or does not',
    description:
      'Makes one look-up step by step as Airflow does, and says why it fails and what mends it. Exit 1 unless Airflow gets it from Vault.',
    arguments: [id()],
    options: [new Option('--project <name>', 'with teams apart: the project whose task asks (default: the owner)')],
    examples: ['plenum why warehouse', 'plenum why variable:region --project analytics'],
    run: async (options, screen, name) => (await see()).why(options, screen, String(name)),
  },
  {
    name: 'set',
    summary: 'change one field',
    description:
      'Changes one field in Vault, and in plenum.yaml or the file of env_files that decides it. The value is asked for, or read from standard input; it is never an argument.',
    arguments: [id(), new Argument('[field]', 'password, host, extra.KEY, extra, uri, …; a variable needs none')],
    options: [
      new Option('--unset', 'remove the field'),
      new Option('--as-json', 'the value for a key of extra is JSON').conflicts('unset'),
      ...changing(),
    ],
    examples: [
      'plenum set warehouse password',
      'plenum set warehouse password --yes < new-password',
      'plenum set warehouse extra.sslmode --unset',
    ],
    run: async (options, screen, words) => (await change()).set(options, screen, words as string[]),
  },
  {
    name: 'add',
    summary: 'add a connection or a variable',
    description: 'Writes a new entry to Vault, and declares it in its project as external.',
    examples: ['plenum add connection warehouse', 'plenum add variable region'],
    commands: [
      {
        name: 'connection',
        summary: 'from fields, a URI or JSON',
        description:
          'Asks for what the type needs and the options do not say. Without a terminal and without --type, it reads a URI or JSON from standard input.',
        arguments: [new Argument('<id>', 'its conn_id')],
        options: [
          owner(),
          new Option('--uri', 'ask for a URI or JSON, or read it from standard input').conflicts([
            'type',
            'host',
            'port',
            'schema',
            'login',
            'description',
            'extra',
            'passwordStdin',
          ]),
          new Option('--type <type>', 'conn_type: postgres, http, aws, …'),
          ...['host', 'port', 'schema', 'login', 'description'].map(
            (field) => new Option(`--${field} <${field}>`, `its ${field}`),
          ),
          new Option('--extra <json>', 'a JSON object without secrets'),
          new Option('--password-stdin', 'read the password from standard input'),
          ...changing(),
        ],
        examples: [
          'plenum add connection warehouse --project analytics',
          'plenum add connection warehouse --uri',
          'plenum add connection warehouse --yes < warehouse.json',
          'plenum add connection api --type http --host api.example.com',
        ],
        run: async (options, screen, name) => (await change()).addConnection(options, screen, String(name)),
      },
      {
        name: 'variable',
        summary: 'from the terminal or standard input',
        description: 'Asks for the value, or reads it from standard input.',
        arguments: [new Argument('<key>', 'its key')],
        options: [owner(), ...changing()],
        examples: ['plenum add variable region --project analytics'],
        run: async (options, screen, name) => (await change()).addVariable(options, screen, String(name)),
      },
    ],
  },
  {
    name: 'edit',
    summary: 'change an entry in your editor',
    description:
      'Opens the entry as JSON in $VISUAL or $EDITOR. Secrets stand behind placeholders that keep their value. Saves the fields that you change as `set` does.',
    arguments: [id()],
    options: changing(),
    examples: ['plenum edit warehouse'],
    run: async (options, screen, name) => (await change()).edit(options, screen, String(name)),
  },
  {
    name: 'history',
    summary: 'the versions of an entry',
    description:
      'Lists the versions that Vault keeps, and who wrote each where the server records that. Reads no value.',
    arguments: [id()],
    examples: ['plenum history warehouse'],
    run: async (options, screen, name) => (await see()).history(options, screen, String(name)),
  },
  {
    name: 'restore',
    summary: 'bring back a version or a removed entry',
    description:
      'Writes an older version as a new one, also into the files that decide its fields. Of a removed entry it takes back the deletion, and declares it again.',
    arguments: [id(), new Argument('<version>', 'a number of `plenum history`').argParser(checkVersion)],
    options: changing(),
    examples: ['plenum restore warehouse 3'],
    run: async (options, screen, words) => (await change()).restore(options, screen, words as string[]),
  },
  {
    name: 'remove',
    summary: 'remove an entry and its declaration',
    description:
      'Deletes the newest version softly, and takes the entry out of plenum.yaml. `plenum restore` brings both back.',
    arguments: [id()],
    options: changing(),
    examples: ['plenum remove warehouse'],
    run: async (options, screen, name) => (await change()).remove(options, screen, String(name)),
  },
  {
    name: 'rename',
    summary: 'give an entry another id',
    description: 'Renames an entry in plenum.yaml and in Vault. Generated values and older versions move along.',
    arguments: [id('<old>'), new Argument('<new>', 'the new id')],
    options: changing(),
    examples: ['plenum rename warehouse analytics_warehouse'],
    run: async (options, screen, words) => (await change()).rename(options, screen, words as string[]),
  },
]
