/** The options of `plenum server`. */
import { parseMebibytes, parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { CERTIFICATE_LIFETIME, DRY_RUN, YES } from '../../../terminal/shared-options.ts'

export const SERVER_OPTIONS = {
  '--port <port>': {
    help: 'port on 127.0.0.1 if no listener is configured (default: 8200)',
    parse: parsePort,
  },
  '--config <file>': { help: 'Vault configuration file or folder', repeat: true },
  '--data <folder>': 'folder for the encrypted store',
  '--audit-folder <folder>': 'folder that audit devices may write to',
  '--audit-prefix': 'allow the `prefix` option on audit devices',
  '--audit-reserve <MiB>': {
    help: 'disk space reserved for audit logs; warn if less is free (default: 64)',
    parse: parseMebibytes,
  },
  '-d, --dev': 'run unsealed in memory and print the root token (NOT SAFE for production)',
  '--dev-root-token-id <token>': { help: 'root token to use with --dev', env: 'VAULT_DEV_ROOT_TOKEN_ID' },
  '--dev-listen-address <address>': { help: 'HOST:PORT to listen on with --dev', env: 'VAULT_DEV_LISTEN_ADDRESS' },
  '--dev-tls': 'like --dev, but over TLS with a generated CA and certificate',
  '--dev-tls-cert-dir <folder>': 'folder for the --dev-tls files (default: a temporary folder)',
  '--dev-tls-san <name>': { help: 'extra DNS name or IP address for the --dev-tls certificate', repeat: true },
  '--dev-kv-v1': 'with --dev, mount KV version 1 at secret/ instead of version 2',
  '--dev-no-store-token': 'no effect: the root token is never written to ~/.vault-token',
  '--log-level <level>': {
    help: 'log messages of this level and above',
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    env: 'VAULT_LOG_LEVEL',
  },
  '--log-format <format>': {
    help: 'log format on stderr (default: standard in a terminal, otherwise json)',
    choices: ['standard', 'json'],
    env: 'VAULT_LOG_FORMAT',
  },
} as const
export type ServerFlags = Flags<typeof SERVER_OPTIONS>

export const INSTALL_OPTIONS = {
  '--host <name>': 'DNS name or IP address at which clients reach the server',
  '--port <port>': { help: 'port to listen on (default: 8200)', parse: parsePort },
  '--tls-from <folder>': 'folder with your ca.pem, HOST.pem and HOST.key (default: generate a CA)',
  ...CERTIFICATE_LIFETIME,
  '--from <file>': 'install a cluster node from the output of `plenum cluster export` (- for stdin)',
  ...YES,
  ...DRY_RUN,
} as const
export type InstallFlags = Flags<typeof INSTALL_OPTIONS>

export const GENERATE_ROOT_OPTIONS = {
  '--config <file>': { help: "the server's configuration file or folder", repeat: true },
  '--data <folder>': 'folder that contains the encrypted store',
  '--audit-folder <folder>': 'audit log folder, as passed to `plenum server`',
  '--shares <file>': { help: 'file with one unseal share per line, or - for stdin or a prompt', repeat: true },
  '--key-file <file>': 'key file created by `plenum up`, if not in the configuration folder',
  '--out <file>': 'write the token to this new file (0600) instead of printing it',
  ...DRY_RUN,
} as const
/** This type includes `dev`, because Commander passes the options of `plenum server` on to its subcommands. */
export type GenerateRootFlags = Flags<typeof GENERATE_ROOT_OPTIONS> & Pick<ServerFlags, 'dev'>

export const STATUS_OPTIONS = { '--address <url>': 'server address; overrides VAULT_ADDR' } as const
export type StatusFlags = Flags<typeof STATUS_OPTIONS>
