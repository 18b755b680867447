/** The commands of `plenum cluster` that speak to running nodes: their options and help texts. */
import { InvalidArgumentError, Option } from 'commander'
import { parseDuration, several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

const commands = () => import('./cluster-keys.ts')

function parseCount(text: string): number {
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Give a whole number from 1.')
}

const dir = (): Option => new Option('--dir <folder>', "the cluster's folder, if it has one (default: cluster/ENV)")
const keys = (): Option =>
  new Option('--keys <folder>', "the encrypted shares and root token (default: keys in the cluster's folder)")
const wait = (what = 'for the nodes (default: 2m)'): Option =>
  new Option('--wait <duration>', `how long to wait ${what}`).argParser(parseDuration)
const identity = (): Option => several('--identity <file>', 'a private age or PGP key that opens what init wrote')
const shares = (): Option =>
  several('--shares <file>', 'an encrypted share, or clear ones by line; - is standard input')
const administrator = (): Option[] => [
  new Option('--admin <name>', 'the name that the administrator signs in with').default('admin'),
  new Option('--password-file <file>', "the administrator's password; - is standard input (default: ask)"),
]

export const KEY_COMMANDS: readonly CommandSpec[] = [
  {
    name: 'init',
    summary: 'initialise once, with an encrypted share for each holder',
    description:
      'Initialises the cluster, writes a share for each holder and the root token, all encrypted, and waits until every node is unsealed and votes. A cluster that initialised itself gets its recovery keys.',
    options: [
      several('--holder <key>', 'gets one share: age1…, or the file of a public age or PGP key').makeOptionMandatory(),
      new Option('--threshold <number>', 'how many shares are needed (default: more than half)').argParser(parseCount),
      new Option('--root-holder <key>', 'gets the root token (default: the first holder)'),
      keys(),
      dir(),
      wait(),
    ],
    examples: ['plenum cluster init -e prod --holder platform.pub --holder security.asc --holder safe.pub'],
    run: async (options, screen) => (await commands()).init(options, screen),
  },
  {
    name: 'unseal',
    summary: 'give shares to every sealed node',
    description:
      'Gives shares to every sealed node, joins new nodes and waits for a leader. The nodes count the shares, so each holder can run it on their own machine. With --identity alone it takes the shares in --keys that this opens.',
    options: [shares(), identity(), keys(), dir(), wait()],
    examples: [
      'plenum cluster unseal -e prod --identity platform.key',
      'gpg -d share-2.pgp | plenum cluster unseal -e prod --shares -',
    ],
    run: async (options, screen) => (await commands()).unseal(options, screen),
  },
  {
    name: 'harden',
    summary: "make the hub's access and an administrator, then end the root token",
    description:
      "Checks the audit devices. Makes the hub's mount, policies, roles and credentials, a rate limit, the sign-in for people and an administrator. Ends the root token once the administrator has signed in. Writes no secret's value.",
    options: [
      identity(),
      ...administrator(),
      new Option('--rate-limit <number>', 'requests a second from one address (default: 5000)').argParser(parseCount),
      new Option('--oidc-issuer <url>', 'people sign in at this OIDC provider (default: with passwords)'),
      new Option('--oidc-client-id <id>', "the cluster's client at the provider"),
      new Option('--oidc-secret-file <file>', "that client's secret; - is standard input"),
      keys(),
      dir(),
      new Option('-y, --yes', 'do it without asking'),
    ],
    examples: ['plenum cluster harden -e prod --identity platform.key'],
    run: async (options, screen) => (await commands()).harden(options, screen),
  },
  {
    name: 'status',
    summary: 'members, leader, seal, certificates, credentials and backups, with what to do',
    description:
      'Asks every node and the leader, and changes nothing. Ends with 1 if something is broken, and with 0 if there are only warnings.',
    options: [dir(), wait('until nothing is broken (default: not at all)')],
    examples: ['plenum cluster status -e prod', 'plenum cluster status -e prod --wait 1m --json'],
    run: async (options, screen) => (await import('./cluster-status.ts')).status(options, screen),
  },
  {
    name: 'login',
    summary: 'sign in as administrator, for all commands in this environment',
    description:
      'Signs in with the password. For 8 hours at most, every command of yours uses this session for this cluster, unless VAULT_TOKEN is set.',
    options: [...administrator(), new Option('--print-token', "also print the session's token, for bao or vault")],
    examples: ['plenum cluster login -e prod'],
    run: async (options, screen) => (await commands()).login(options, screen),
  },
  {
    name: 'logout',
    summary: 'end that session',
    description: "Revokes the session's token and removes it from this machine.",
    examples: ['plenum cluster logout -e prod'],
    run: async (options, screen) => (await commands()).logout(options, screen),
  },
  {
    name: 'root-token',
    summary: 'print the first root token, or a new one for a quorum of shares',
    description:
      'Prints the root token that init wrote. After harden has ended that one, --generate makes a new one. It may do everything and never expires: harden ends it again.',
    options: [new Option('--generate', 'make a new one from shares'), shares(), identity(), keys(), dir()],
    examples: [
      'plenum cluster root-token -e prod --identity platform.key',
      'plenum cluster root-token -e prod --generate --identity platform.key --identity safe.key',
    ],
    run: async (options, screen) => (await commands()).rootToken(options, screen),
  },
]
