/** `plenum ui` and `plenum people`: their options and help texts. */
import { Argument, Option } from 'commander'
import { parseDuration, several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

const rights = (): Option[] => [
  new Option('--right <right>', 'review sees no values; replace writes them unseen; edit reads and writes them')
    .choices(['review', 'replace', 'edit'])
    .makeOptionMandatory(),
  several('--project <name>', 'the project that the right is for'),
  new Option('--all-projects', 'the right is for the whole hub, future projects included').conflicts('project'),
]
const group = (): Option[] => [
  new Option('--group', "the name is a group of the Vault's OIDC; needs an administrator's token"),
  new Option('--oidc-mount <path>', 'the OIDC method of the group, if Vault has several').implies({ group: true }),
]
const url = (): Option =>
  new Option('--url <address>', 'where people open the page (default: http://127.0.0.1:8190)').env('PLENUM_UI_URL')
const valid = (): Option =>
  new Option('--valid <duration>', 'how long the link works (default: 24h)').argParser(parseDuration).conflicts('group')

function changing(name: 'add' | 'change' | 'link' | 'remove', options: readonly Option[]) {
  return {
    name,
    arguments: [new Argument('<name>', 'the name that the person signs in with')],
    options: [...options, new Option('-y, --yes', 'do it without asking')],
    run: async (given, screen, who) => (await import('./people.ts')).changeAccess(name, String(who), given, screen),
  } satisfies Partial<CommandSpec>
}

const LIST: CommandSpec = {
  name: 'list',
  summary: 'who has access; the same as `plenum people` alone',
  description:
    'Lists the people and OIDC groups that were given access to this environment of the hub, with their rights.',
  examples: ['plenum people list -e prod --json'],
  run: async (options, screen) => (await import('./people.ts')).people(options, screen),
}

export const PEOPLE_COMMAND: CommandSpec = {
  ...LIST,
  name: 'people',
  summary: 'who has access; give, change and take it',
  examples: ['plenum people', 'plenum people add analyst --right edit --project trading'],
  commands: [
    LIST,
    {
      ...changing('add', [...rights(), ...group(), url(), valid()]),
      summary: 'give a person or a group a right',
      description:
        'Gives a right in the named projects, and leaves rights in others as they are. For a new person it prints a one-time link, with which they set their own password.',
      examples: [
        'plenum people add analyst --right edit --project trading',
        'plenum people add security --group --right review --all-projects -e prod --url https://plenum.example.com',
      ],
    },
    {
      ...changing('change', [...rights(), ...group(), url()]),
      summary: 'replace all their rights by this one',
      description: 'Gives this right and takes all others in the hub away, at once. A person has to sign in again.',
      examples: ['plenum people change analyst --right replace --project trading'],
    },
    {
      ...changing('link', [url(), valid()]),
      summary: 'a new link, for a forgotten password',
      description: "Prints a new one-time link. The person's password, sessions and earlier links stop working.",
      examples: ['plenum people link analyst'],
    },
    {
      ...changing('remove', group()),
      summary: 'take all their access away',
      description: "Removes a person and ends their sessions, or takes this hub's rights from a group.",
      examples: ['plenum people remove analyst', 'plenum people remove security --group -e prod'],
    },
  ],
}
