/** The options of `plenum login`. None of them takes a secret. */
import type { Flags } from '../../../terminal/globals.ts'

export const LOGIN_OPTIONS = {
  '--invite': {
    help: 'set your password with an invite link, which is asked for',
    conflicts: ['user', 'admin', 'oidc', 'token', 'mount'],
  },
  '--user <name>': { help: 'log in with a password', conflicts: ['admin', 'oidc', 'token'] },
  '--admin [name]': {
    help: "log in as a cluster's administrator",
    preset: 'admin',
    conflicts: ['oidc', 'token', 'mount'],
  },
  '--password-file <file>': {
    help: 'read the password from a file; - is standard input',
    conflicts: ['oidc', 'token'],
  },
  '--oidc': { help: 'log in through a browser', conflicts: ['token'] },
  '--oidc-role <name>': {
    help: "Vault's OIDC role (default: plenum-HUB)",
    implies: { oidc: true },
    conflicts: ['invite', 'user', 'admin', 'token', 'passwordFile'],
  },
  '--no-open': 'print the OIDC address instead of opening a browser',
  '--token': { help: 'use a Vault token, which is asked for or read from standard input', conflicts: ['mount'] },
  '--mount <path>': 'the auth method (default: plenum-HUB, or oidc)',
  '--print-token': "also print the session's token, for bao or vault",
} as const
export type LoginFlags = Flags<typeof LOGIN_OPTIONS>
