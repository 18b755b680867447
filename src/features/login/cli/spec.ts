/** Defines `plenum login`, `logout` and `whoami`. */
import { defineCommand } from '../../../terminal/command.ts'
import { LOGIN_OPTIONS } from './options.ts'

export const LOGIN_COMMAND = defineCommand({
  name: 'login',
  summary: 'Log in with a password, a browser or a token',
  description:
    "Logs in to an environment's Vault. Later commands use and renew the session, unless VAULT_TOKEN is set. Without options, uses your previous login method or prompts for a username. Passwords, tokens and invite links are read from a prompt or from standard input.",
  options: LOGIN_OPTIONS,
  examples: [
    'plenum login --invite -e prod',
    'plenum login --user ada -e prod',
    'plenum login --oidc -e prod',
    'plenum login --token -e prod < token.txt',
  ],
  run: async (options, screen) => (await import('./login.ts')).login(options, screen),
})

export const LOGOUT_COMMAND = defineCommand({
  name: 'logout',
  summary: 'Revoke your session and remove it from this machine',
  description:
    'Revokes the token that `plenum login` created and removes it from this machine. A token that you provided with --token is removed but remains valid. Exits with status 1 if the token could not be revoked.',
  examples: ['plenum logout -e prod'],
  run: async (options, screen) => (await import('./logout.ts')).logout(options, screen),
})

export const WHOAMI_COMMAND = defineCommand({
  name: 'whoami',
  summary: 'Show who you are logged in as, and your roles',
  description:
    'Asks Vault which identity your commands use in this environment. Exits with status 1 if you are not logged in or your session has expired.',
  examples: ['plenum whoami -e prod', 'plenum whoami --json'],
  run: async (options, screen) => (await import('./whoami.ts')).whoami(options, screen),
})
