/** The options of `plenum cluster`. */
import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { CERTIFICATE_LIFETIME, DRY_RUN, YES } from '../../../terminal/shared-options.ts'

const DIR = { '--dir <folder>': "the cluster's folder (default: cluster/ENV in the hub)" } as const
const NODE = { '--node <name>': { help: 'act only on this node, e.g. bao-2', repeat: true } } as const

function parseCount(text: string): number {
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a whole number of at least 1.')
}

const ANY_DIR = { '--dir <folder>': "the cluster's configuration folder, if any (default: cluster/ENV)" } as const
const KEYS = {
  '--keys <folder>': "folder of the encrypted key shares and root token (default: keys/ in the cluster's folder)",
} as const
const WAIT = {
  '--wait <duration>': { help: 'how long to wait for the nodes (default: 2m)', parse: parseDuration },
} as const
const IDENTITY = {
  '--identity <file>': { help: 'private age or PGP key that decrypts the files from `cluster init`', repeat: true },
} as const
const SHARES = {
  '--shares <file>': {
    help: 'file with one encrypted key share, or with one plaintext share per line (- for stdin)',
    repeat: true,
  },
} as const
const ADMINISTRATOR = {
  '--admin <name>': "the administrator's login name (default: admin)",
  '--password-file <file>': "file with the administrator's password, or - for stdin (default: prompt)",
} as const

export const CONFIG_OPTIONS = {
  '--node <host>': { help: 'HOST or HOST:PORT of a node; the node also uses PORT+1', repeat: true },
  '--balancer <host>': 'HOST or HOST:PORT of a load balancer; writes haproxy.cfg',
  '--compose': 'run one node as a Compose service that initialises and unseals itself',
  '--server <kind>': { help: 'server to configure (default: openbao)', choices: ['openbao', 'vault'] },
  '--seal <kind>': {
    help: 'seal type (default: static for OpenBao, shamir for Vault)',
    choices: ['static', 'shamir', 'transit'],
  },
  '--tls-from <folder>': 'folder with your ca.pem, HOST.pem and HOST.key (default: generate a CA)',
  ...CERTIFICATE_LIFETIME,
  '--transit-key <url>': 'transit seal key, as https://HOST:PORT/MOUNT/KEY',
  '--transit-token-file <file>': 'file with a token that can encrypt and decrypt with the transit key',
  '--transit-ca <file>': 'CA certificate of the transit server',
  '--new-ca': "replace the CA and the nodes' keys; clients need the new ca.pem",
  '--new-seal-key': 'replace the key of the static seal; each node needs a restart',
  ...DIR,
  '-y, --yes': 'replace files without prompting',
  ...DRY_RUN,
} as const
export type ConfigFlags = Flags<typeof CONFIG_OPTIONS>

export const EXPORT_OPTIONS = DIR
export type ExportFlags = Flags<typeof EXPORT_OPTIONS>

export const CHECK_OPTIONS = {
  '--server <kind>': { help: 'server that the files are written for', choices: ['openbao', 'vault'] },
  ...DIR,
} as const
export type CheckFlags = Flags<typeof CHECK_OPTIONS>

export const LOCAL_OPTIONS = { ...NODE, ...DIR, ...DRY_RUN } as const
export type LocalFlags = Flags<typeof LOCAL_OPTIONS>

export const RENEW_OPTIONS = {
  '--deploy <command>': 'command that copies $PLENUM_NODE_FOLDER/node.pem to $PLENUM_NODE_HOST',
  '--force': 'renew certificates even if they are not due',
  '--installed': 'renew only the certificate of the server installed on this host; needs no hub',
  '--only <part>': { help: 'renew only certificates or only credentials', choices: ['certificates', 'credentials'] },
  '--wait <duration>': {
    help: 'how long to wait for a node to serve its new certificate (default: 1m)',
    parse: parseDuration,
  },
  ...DIR,
  ...scheduleOptions(),
  ...DRY_RUN,
} as const
export type RenewFlags = Flags<typeof RENEW_OPTIONS>

/** The flags shared by the commands that talk to running nodes. */
export type NodesFlags = Flags<typeof KEYS & typeof ANY_DIR & typeof WAIT>
export type KeyFlags = Flags<typeof SHARES & typeof IDENTITY>

export const INIT_OPTIONS = {
  '-y, --yes': { help: 'accepted for scripts; the command needs no confirmation', hidden: true },
  '--holder <key>': {
    help: "public key of one share's holder: age1…, or an age or PGP key file",
    repeat: true,
    required: true,
  },
  '--threshold <number>': { help: 'number of key shares required (default: more than half)', parse: parseCount },
  '--root-holder <key>': 'public key to encrypt the root token for (default: the first holder)',
  ...KEYS,
  ...ANY_DIR,
  ...WAIT,
  ...DRY_RUN,
} as const
export type InitFlags = Flags<typeof INIT_OPTIONS>

export const UNSEAL_OPTIONS = {
  '--installed': 'unseal the server installed on this host with /etc/plenum/unseal.shares; needs no hub',
  ...SHARES,
  ...IDENTITY,
  ...KEYS,
  ...ANY_DIR,
  ...WAIT,
  ...DRY_RUN,
} as const
export type UnsealFlags = Flags<typeof UNSEAL_OPTIONS>

export const HARDEN_OPTIONS = {
  ...IDENTITY,
  ...ADMINISTRATOR,
  '--rate-limit <number>': { help: 'maximum requests per second from one address (default: 5000)', parse: parseCount },
  '--oidc-issuer <url>': 'OIDC provider that users log in with (default: password login)',
  '--oidc-client-id <id>': "the cluster's client ID at the OIDC provider",
  '--oidc-secret-file <file>': 'file with the OIDC client secret (- for stdin)',
  ...KEYS,
  ...ANY_DIR,
  ...YES,
  ...DRY_RUN,
} as const
export type HardenFlags = Flags<typeof HARDEN_OPTIONS>

export const STATUS_OPTIONS = {
  ...ANY_DIR,
  '--wait <duration>': { help: 'how long to wait for errors to clear (default: do not wait)', parse: parseDuration },
} as const
export type StatusFlags = Flags<typeof STATUS_OPTIONS>

export const REKEY_OPTIONS = {
  '--holder <key>': { help: "public key of one new share's holder (default: the current holders)", repeat: true },
  '--threshold <number>': {
    help: 'shares required (default: unchanged; with --holder, more than half)',
    parse: parseCount,
  },
  ...SHARES,
  ...IDENTITY,
  ...KEYS,
  ...ANY_DIR,
  ...YES,
  ...DRY_RUN,
} as const
export type RekeyFlags = Flags<typeof REKEY_OPTIONS>

export const ROOT_TOKEN_OPTIONS = {
  '--generate': 'generate a new root token from key shares',
  ...SHARES,
  ...IDENTITY,
  ...KEYS,
  ...ANY_DIR,
  ...DRY_RUN,
} as const
export type RootTokenFlags = Flags<typeof ROOT_TOKEN_OPTIONS>
