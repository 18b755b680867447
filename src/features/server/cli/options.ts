/** The options of `plenum server`. */
import { parseMebibytes, parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'

export const SERVER_OPTIONS = {
  '--port <port>': {
    help: 'port on 127.0.0.1, where the configuration names no listener (default: 8200)',
    parse: parsePort,
  },
  '--config <file>': { help: 'configuration file of Vault, or a folder of them', repeat: true },
  '--data <folder>': 'folder of the encrypted store',
  '--audit-folder <folder>': 'folder in which audit devices may be enabled',
  '--audit-prefix': 'allow audit devices with a prefix',
  '--audit-reserve <MiB>': {
    help: 'disk space kept for audit logs; below it they warn (default: 64)',
    parse: parseMebibytes,
  },
  '-d, --dev': 'in memory, unsealed, root token printed: NOT SAFE for production',
  '--dev-root-token-id <token>': { help: 'the root token of --dev', env: 'VAULT_DEV_ROOT_TOKEN_ID' },
  '--dev-listen-address <address>': { help: 'HOST:PORT of --dev', env: 'VAULT_DEV_LISTEN_ADDRESS' },
  '--dev-tls': '--dev over TLS, with an authority and a certificate made for it',
  '--dev-tls-cert-dir <folder>': 'folder for the files of --dev-tls (default: a temporary one)',
  '--dev-tls-san <name>': { help: 'further DNS name or address for the certificate of --dev-tls', repeat: true },
  '--dev-kv-v1': 'KV version 1 at secret/ of --dev, instead of 2',
  '--dev-no-store-token': 'no effect: the root token is never written to ~/.vault-token',
  '--log-level <level>': {
    help: 'log messages of this level and above',
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    env: 'VAULT_LOG_LEVEL',
  },
  '--log-format <format>': {
    help: 'format of the log on stderr (default: standard in a terminal, else json)',
    choices: ['standard', 'json'],
    env: 'VAULT_LOG_FORMAT',
  },
} as const
export type ServerFlags = Flags<typeof SERVER_OPTIONS>

export const GENERATE_ROOT_OPTIONS = {
  '--config <file>': { help: 'configuration file of the server, or a folder of them', repeat: true },
  '--data <folder>': 'folder of the encrypted store',
  '--audit-folder <folder>': 'folder of the audit devices, as for the server',
  '--shares <file>': { help: 'file of unseal shares, one a line; - is standard input, or asks', repeat: true },
  '--key-file <file>': 'key file of `plenum up`, where it is not in the configuration folder',
  '--out <file>': 'write the token to this new file (0600) instead of printing it',
} as const
/** Commander gives a subcommand the options of `plenum server` too. */
export type GenerateRootFlags = Flags<typeof GENERATE_ROOT_OPTIONS> & Pick<ServerFlags, 'dev'>

export const STATUS_OPTIONS = { '--address <url>': 'address of the server; wins over VAULT_ADDR' } as const
export type StatusFlags = Flags<typeof STATUS_OPTIONS>
