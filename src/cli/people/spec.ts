/** `plenum ui` and `plenum people`: their options and help texts. */
import { Argument, InvalidArgumentError, Option } from 'commander'
import { type ListenPlace, parseDuration, parsePlace, parsePort, several } from '../arguments.ts'
import type { CommandSpec } from '../command-tree.ts'

export const UI_COMMAND: CommandSpec = {
  name: 'ui',
  summary: 'see and change the hub in a browser',
  description:
    "Serves the web page on this machine, opens it and signs you in. The page asks the hub's Vaults with each person's own token. With --url it serves others, behind TLS, and signs nobody in. Runs until Ctrl-C.",
  options: [
    new Option('--port <port>', 'port on 127.0.0.1 (default: 8190)').argParser(parsePort).conflicts('listen'),
    new Option('--no-open', 'start no browser; say what to open'),
    new Option(
      '--print-link',
      'print the link that signs you in, once and within a minute; start no browser',
    ).conflicts('url'),
    new Option('--listen <place>', 'HOST:PORT; beyond this machine only with TLS').argParser(parseListen),
    new Option('--tls-cert <file>', 'PEM certificate, with its chain'),
    new Option('--tls-key <file>', 'PEM key of the certificate'),
    new Option('--url <address>', 'the https address under which others open the page'),
  ],
  examples: [
    'plenum ui',
    'plenum ui -e prod --listen 0.0.0.0:8443 --tls-cert page.pem --tls-key page.key --url https://plenum.example.com:8443',
  ],
  run: async (options, screen) => (await import('../commands/ui.ts')).ui(options, screen),
}

function parseListen(text: string): ListenPlace {
  const place = /\d$/.test(text) ? parsePlace(text) : 'none'
  if (place === 'none') throw new InvalidArgumentError('A place is HOST:PORT or PORT.')
  return place
}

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
    run: async (given, screen, who) =>
      (await import('../commands/people.ts')).changeAccess(name, String(who), given, screen),
  } satisfies Partial<CommandSpec>
}

const LIST: CommandSpec = {
  name: 'list',
  summary: 'who has access; the same as `plenum people` alone',
  description:
    'Lists the people and OIDC groups that were given access to this environment of the hub, with their rights.',
  examples: ['plenum people list -e prod --json'],
  run: async (options, screen) => (await import('../commands/people.ts')).people(options, screen),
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
