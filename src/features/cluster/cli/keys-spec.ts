/** Defines the commands of `plenum cluster` that talk to running nodes. */
import { defineCommand } from '../../../terminal/command.ts'
import {
  HARDEN_OPTIONS,
  INIT_OPTIONS,
  REKEY_OPTIONS,
  ROOT_TOKEN_OPTIONS,
  STATUS_OPTIONS,
  UNSEAL_OPTIONS,
} from './options.ts'

const commands = () => import('./cluster-keys.ts')

export const KEY_COMMANDS = [
  defineCommand({
    name: 'init',
    summary: 'Initialize the cluster and encrypt a key share for each holder',
    description:
      'Initialises the cluster. Writes the encrypted root token, and an encrypted key share for each holder. Then waits until every node is unsealed and is a raft voter. Some clusters are configured to initialise themselves at startup. For those, this command creates the recovery keys instead.',
    options: INIT_OPTIONS,
    examples: ['plenum cluster init -e prod --holder platform.pub --holder security.asc --holder safe.pub'],
    run: async (options, screen) => (await commands()).init(options, screen),
  }),
  defineCommand({
    name: 'unseal',
    summary: 'Unseal every sealed node',
    description:
      'Submits key shares to every sealed node, joins new nodes to the cluster and waits for a leader. The nodes remember submitted shares, so each holder can run this command on their own machine. If you pass --identity without --shares, Plenum looks in the --keys folder for shares that your private key can decrypt.',
    options: UNSEAL_OPTIONS,
    examples: [
      'plenum cluster unseal -e prod --identity platform.key',
      'gpg -d share-2.pgp | plenum cluster unseal -e prod --shares -',
    ],
    run: async (options, screen) =>
      options.installed === true
        ? (await import('./installed-node.ts')).unseal(options, screen)
        : (await commands()).unseal(options, screen),
  }),
  defineCommand({
    name: 'harden',
    summary: 'Set up access and an administrator, then revoke the root token',
    description:
      "Checks the audit devices. Creates the hub's mount, policies and roles. Also sets up a rate limit, a login method for users, and an administrator account. Revokes the root token once the administrator has logged in. Writes no secret values.",
    options: HARDEN_OPTIONS,
    examples: ['plenum cluster harden -e prod --identity platform.key'],
    run: async (options, screen) => (await commands()).harden(options, screen),
  }),
  defineCommand({
    name: 'status',
    summary: 'Check members, seal, certificates, credentials and backups',
    description:
      'Queries every node and the leader without changing anything. Exits with status 1 if there are errors, and 0 if there are only warnings.',
    options: STATUS_OPTIONS,
    examples: ['plenum cluster status -e prod', 'plenum cluster status -e prod --wait 1m --json'],
    run: async (options, screen) => (await import('./cluster-status.ts')).status(options, screen),
  }),
  defineCommand({
    name: 'rekey',
    summary: "Replace the key shares and the holders' files",
    description:
      "Needs an administrator's login and enough of the current shares. Keeps the old files for earlier backups. If the command is interrupted, run it again.",
    options: REKEY_OPTIONS,
    examples: [
      'plenum cluster rekey -e prod --identity platform.key --holder platform.pub --holder safe.pub',
      'plenum cluster rekey -e prod --shares current-shares.txt',
    ],
    run: async (options, screen) => (await commands()).rekey(options, screen),
  }),
  defineCommand({
    name: 'root-token',
    summary: 'Print the first root token, or create one from key shares',
    description:
      'Prints the root token that `cluster init` wrote. If `cluster harden` has revoked that token, use --generate to create a new one. A root token has unlimited access and never expires, so run `cluster harden` afterwards to revoke it.',
    options: ROOT_TOKEN_OPTIONS,
    examples: [
      'plenum cluster root-token -e prod --identity platform.key',
      'plenum cluster root-token -e prod --generate --identity platform.key --identity safe.key',
    ],
    run: async (options, screen) => (await commands()).rootToken(options, screen),
  }),
]
