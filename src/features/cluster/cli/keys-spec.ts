/** Defines the commands of `plenum cluster` that talk to running nodes. */
import { defineCommand } from '../../../terminal/command.ts'
import { CLUSTER_LOGIN_COMMANDS } from '../../login/cli/index.ts'
import { HARDEN_OPTIONS, INIT_OPTIONS, ROOT_TOKEN_OPTIONS, STATUS_OPTIONS, UNSEAL_OPTIONS } from './options.ts'

const commands = () => import('./cluster-keys.ts')

export const KEY_COMMANDS = [
  defineCommand({
    name: 'init',
    summary: 'Initialize the cluster and encrypt a key share for each holder',
    description:
      'Initialises the cluster, writes a share for each holder and the root token, all encrypted, and waits until every node is unsealed and votes. A cluster that initialised itself gets its recovery keys.',
    options: INIT_OPTIONS,
    examples: ['plenum cluster init -e prod --holder platform.pub --holder security.asc --holder safe.pub'],
    run: async (options, screen) => (await commands()).init(options, screen),
  }),
  defineCommand({
    name: 'unseal',
    summary: 'Unseal every sealed node',
    description:
      'Gives shares to every sealed node, joins new nodes and waits for a leader. The nodes count the shares, so each holder can run it on their own machine. With --identity alone it takes the shares in --keys that this opens.',
    options: UNSEAL_OPTIONS,
    examples: [
      'plenum cluster unseal -e prod --identity platform.key',
      'gpg -d share-2.pgp | plenum cluster unseal -e prod --shares -',
    ],
    run: async (options, screen) => (await commands()).unseal(options, screen),
  }),
  defineCommand({
    name: 'harden',
    summary: 'Set up access and an administrator, then revoke the root token',
    description:
      "Checks the audit devices. Makes the hub's mount, policies, roles and credentials, a rate limit, the sign-in for people and an administrator. Ends the root token once the administrator has signed in. Writes no secret's value.",
    options: HARDEN_OPTIONS,
    examples: ['plenum cluster harden -e prod --identity platform.key'],
    run: async (options, screen) => (await commands()).harden(options, screen),
  }),
  defineCommand({
    name: 'status',
    summary: 'Check members, seal, certificates, credentials and backups',
    description:
      'Asks every node and the leader, and changes nothing. Ends with 1 if something is broken, and with 0 if there are only warnings.',
    options: STATUS_OPTIONS,
    examples: ['plenum cluster status -e prod', 'plenum cluster status -e prod --wait 1m --json'],
    run: async (options, screen) => (await import('./cluster-status.ts')).status(options, screen),
  }),
  ...CLUSTER_LOGIN_COMMANDS,
  defineCommand({
    name: 'root-token',
    summary: 'Print the first root token, or create one from key shares',
    description:
      'Prints the root token that init wrote. After harden has ended that one, --generate makes a new one. It may do everything and never expires: harden ends it again.',
    options: ROOT_TOKEN_OPTIONS,
    examples: [
      'plenum cluster root-token -e prod --identity platform.key',
      'plenum cluster root-token -e prod --generate --identity platform.key --identity safe.key',
    ],
    run: async (options, screen) => (await commands()).rootToken(options, screen),
  }),
]
