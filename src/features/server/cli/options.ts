/** The options of `plenum server`. */
import { parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN, YES } from '../../../terminal/shared-options.ts'

export const SERVER_OPTIONS = {
  '--port <port>': { help: 'port on 127.0.0.1 (default: 8200)', parse: parsePort },
  '--data <folder>': 'folder for the encrypted store',
  '--audit-folder <folder>': 'folder that audit devices may write to',
  '-d, --dev': 'run unsealed in memory and print the root token',
  '--dev-root-token-id <token>': { help: 'root token to use with --dev', env: 'VAULT_DEV_ROOT_TOKEN_ID' },
} as const
export type ServerFlags = Flags<typeof SERVER_OPTIONS>

export const INSTALL_OPTIONS = {
  '--from <file>': "the output of `plenum cluster export`, or - for stdin (default: reinstall this host's node)",
  ...YES,
  ...DRY_RUN,
} as const
export type InstallFlags = Flags<typeof INSTALL_OPTIONS>

export const GENERATE_ROOT_OPTIONS = {
  '--data <folder>': 'folder that contains the encrypted store',
  '--audit-folder <folder>': 'audit log folder, as passed to `plenum server`',
  '--shares <file>': { help: 'file with one unseal share per line, or - for stdin or a prompt', repeat: true },
  '--key-file <file>': 'key file created by `plenum up`, if not in the configuration folder',
  '--out <file>': 'write the token to this new file (0600) instead of printing it',
  ...DRY_RUN,
} as const
/** This type includes `dev`, because Commander passes the options of `plenum server` on to its subcommands. */
export type GenerateRootFlags = Flags<typeof GENERATE_ROOT_OPTIONS> & Pick<ServerFlags, 'dev'>
