/** The options of `plenum login`. No option accepts a secret as its value. */
import type { Flags } from '../../../terminal/globals.ts'

export const LOGIN_OPTIONS = {
  '--invite': {
    help: 'prompt for an invite link and set your password',
    conflicts: ['user', 'admin', 'oidc', 'token', 'mount'],
  },
  '--user <name>': { help: 'log in with a password', conflicts: ['admin', 'oidc', 'token'] },
  '--admin [name]': {
    help: 'log in as a cluster administrator',
    preset: 'admin',
    conflicts: ['oidc', 'token', 'mount'],
  },
  '--password-file <file>': {
    help: 'read the password from a file; - is standard input',
    conflicts: ['oidc', 'token'],
  },
  '--oidc': { help: 'log in through a browser', conflicts: ['token'] },
  '--oidc-role <name>': {
    help: "Vault's OIDC role (default: plenum-HUB if it exists, or the mount's default role)",
    implies: { oidc: true },
    conflicts: ['invite', 'user', 'admin', 'token', 'passwordFile'],
  },
  '--no-open': 'print the OIDC address instead of opening a browser',
  '--token': { help: 'log in with a Vault token from a prompt or standard input', conflicts: ['mount'] },
  '--mount <path>': 'mount path of the auth method (default: plenum-HUB, or oidc)',
  '--print-token': 'also print the session token, for use with the bao or vault CLI',
} as const
export type LoginFlags = Flags<typeof LOGIN_OPTIONS>
