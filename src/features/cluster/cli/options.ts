/** The options of `plenum cluster`. */
import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { YES } from '../../../terminal/shared-options.ts'

const DIR = { '--dir <folder>': "the cluster's folder (default: cluster/ENV in the hub)" } as const
const NODE = { '--node <name>': { help: 'only this node, such as bao-2', repeat: true } } as const

function parseCount(text: string): number {
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Give a whole number from 1.')
}

const ANY_DIR = { '--dir <folder>': "the cluster's folder, if it has one (default: cluster/ENV)" } as const
const KEYS = {
  '--keys <folder>': "the encrypted shares and root token (default: keys in the cluster's folder)",
} as const
const WAIT = {
  '--wait <duration>': { help: 'how long to wait for the nodes (default: 2m)', parse: parseDuration },
} as const
const IDENTITY = {
  '--identity <file>': { help: 'a private age or PGP key that opens what init wrote', repeat: true },
} as const
const SHARES = {
  '--shares <file>': { help: 'an encrypted share, or clear ones by line; - is standard input', repeat: true },
} as const
const ADMINISTRATOR = {
  '--admin <name>': 'the name that the administrator signs in with (default: admin)',
  '--password-file <file>': "the administrator's password; - is standard input (default: ask)",
} as const

export const CONFIG_OPTIONS = {
  '--node <host>': { help: 'HOST or HOST:PORT of a node, which takes the next port too', repeat: true },
  '--balancer <host>': 'HOST or HOST:PORT of a load balancer; writes haproxy.cfg',
  '--compose': 'one node as a compose service that initialises and unseals itself',
  '--server <kind>': { help: 'default: openbao', choices: ['openbao', 'vault'] },
  '--seal <kind>': { help: 'default: static, for vault shamir', choices: ['static', 'shamir', 'transit'] },
  '--tls-from <folder>': 'your ca.pem, HOST.pem and HOST.key (default: an own authority)',
  '--transit-key <url>': 'https://HOST:PORT/MOUNT/KEY of the transit seal',
  '--transit-token-file <file>': 'a token that may encrypt and decrypt with that key',
  '--transit-ca <file>': "that server's authority",
  '--new-ca': "replace the CA and the nodes' keys; clients need the new ca.pem",
  '--new-seal-key': 'replace the key of the static seal; each node needs a restart',
  ...DIR,
  '-y, --yes': 'replace files without asking',
} as const
export type ConfigFlags = Flags<typeof CONFIG_OPTIONS>

export const CHECK_OPTIONS = {
  '--server <kind>': { help: 'whose files they are', choices: ['openbao', 'vault'] },
  ...DIR,
} as const
export type CheckFlags = Flags<typeof CHECK_OPTIONS>

export const LOCAL_OPTIONS = { ...NODE, ...DIR } as const
export type LocalFlags = Flags<typeof LOCAL_OPTIONS>

export const RENEW_OPTIONS = {
  '--deploy <command>': 'brings $PLENUM_NODE_FOLDER/node.pem to $PLENUM_NODE_HOST',
  '--force': 'also replace certificates that are not due',
  '--only <part>': { help: 'leave the other part as it is', choices: ['certificates', 'credentials'] },
  '--wait <duration>': { help: 'for a node to serve its certificate (default: 1m)', parse: parseDuration },
  ...DIR,
  ...scheduleOptions(),
} as const
export type RenewFlags = Flags<typeof RENEW_OPTIONS>

/** What the commands that talk to running nodes have in common. */
export type NodesFlags = Flags<typeof KEYS & typeof ANY_DIR & typeof WAIT>
export type KeyFlags = Flags<typeof SHARES & typeof IDENTITY>

export const INIT_OPTIONS = {
  '--holder <key>': {
    help: 'gets one share: age1…, or the file of a public age or PGP key',
    repeat: true,
    required: true,
  },
  '--threshold <number>': { help: 'how many shares are needed (default: more than half)', parse: parseCount },
  '--root-holder <key>': 'gets the root token (default: the first holder)',
  ...KEYS,
  ...ANY_DIR,
  ...WAIT,
} as const
export type InitFlags = Flags<typeof INIT_OPTIONS>

export const UNSEAL_OPTIONS = { ...SHARES, ...IDENTITY, ...KEYS, ...ANY_DIR, ...WAIT } as const
export type UnsealFlags = Flags<typeof UNSEAL_OPTIONS>

export const HARDEN_OPTIONS = {
  ...IDENTITY,
  ...ADMINISTRATOR,
  '--rate-limit <number>': { help: 'requests a second from one address (default: 5000)', parse: parseCount },
  '--oidc-issuer <url>': 'people sign in at this OIDC provider (default: with passwords)',
  '--oidc-client-id <id>': "the cluster's client at the provider",
  '--oidc-secret-file <file>': "that client's secret; - is standard input",
  ...KEYS,
  ...ANY_DIR,
  ...YES,
} as const
export type HardenFlags = Flags<typeof HARDEN_OPTIONS>

export const STATUS_OPTIONS = {
  ...ANY_DIR,
  '--wait <duration>': { help: 'how long to wait until nothing is broken (default: not at all)', parse: parseDuration },
} as const
export type StatusFlags = Flags<typeof STATUS_OPTIONS>

export const ROOT_TOKEN_OPTIONS = {
  '--generate': 'make a new one from shares',
  ...SHARES,
  ...IDENTITY,
  ...KEYS,
  ...ANY_DIR,
} as const
export type RootTokenFlags = Flags<typeof ROOT_TOKEN_OPTIONS>
