/** Defines `plenum cluster`. */
import { defineCommand } from '../../../terminal/command.ts'
import { KEY_COMMANDS } from './keys-spec.ts'
import { CHECK_OPTIONS, CONFIG_OPTIONS, EXPORT_OPTIONS, RENEW_OPTIONS, LOCAL_OPTIONS } from './options.ts'

const commands = () => import('./cluster-nodes.ts')

export const CLUSTER_COMMAND = defineCommand({
  name: 'cluster',
  summary: 'Set up and operate a HashiCorp Vault or OpenBao cluster',
  description:
    "Sets up and maintains an OpenBao or HashiCorp Vault cluster with raft storage for one of the hub's environments.",
  examples: ['plenum cluster up -e local', 'plenum cluster config -e prod --compose'],
  commands: [
    defineCommand({
      name: 'config',
      summary: 'Write the configuration for one or three nodes',
      description:
        "Writes a folder for each node, with the server's configuration, certificate, seal and systemd unit. Then prints an environment block to add to plenum.yaml. If you run the command again, it changes only the settings you pass, keeps the existing keys, and asks before replacing a file.",
      options: CONFIG_OPTIONS,
      examples: [
        'plenum cluster config -e prod --node 10.0.0.1 --node 10.0.0.2 --node 10.0.0.3',
        'plenum cluster config -e prod --compose',
      ],
      run: async (options, screen) => (await commands()).config(options, screen),
    }),
    defineCommand({
      name: 'export',
      summary: "Print a node's files for `plenum server install`",
      description:
        "Prints one node's configuration and keys as a bundle, for `plenum server install --from`. The bundle contains the CA's key and any seal key in plaintext, so the command does not write to a terminal.",
      arguments: { '<node>': "the node's name, such as vault-1" },
      options: EXPORT_OPTIONS,
      examples: ['plenum cluster export vault-1 -e prod | ssh root@HOST plenum server install --from - --yes'],
      run: async (options, screen, { node }) => (await commands()).exportNode(options, screen, node),
    }),
    defineCommand({
      name: 'check',
      summary: "Validate the nodes' configuration",
      description:
        'Finds unsafe or broken settings that Vault and OpenBao do not reject themselves. Also finds mismatches between nodes, so pass all nodes at once, with one configuration file per node. Checks systemd units, Compose files and scripts for the -dev flag.',
      arguments: { '[file...]': "files to check (default: the files in the cluster's folder)" },
      options: CHECK_OPTIONS,
      examples: ['plenum cluster check -e prod', 'plenum cluster check bao-1.hcl bao-2.hcl bao-3.hcl'],
      run: async (options, screen, { file }) => (await commands()).check(options, screen, file),
    }),
    defineCommand({
      name: 'up',
      summary: 'Start a local test cluster',
      description:
        "Starts the nodes configured in the cluster's folder, in the background. Skips nodes that are already running. If the folder does not exist, Plenum creates it with three nodes on 127.0.0.1: OpenBao, unless only HashiCorp Vault is installed. The binary is PLENUM_OPENBAO or `bao` on PATH, and for Vault, PLENUM_VAULT or `vault`.",
      options: LOCAL_OPTIONS,
      examples: ['plenum cluster up -e local'],
      run: async (options, screen) => (await commands()).up(options, screen),
    }),
    defineCommand({
      name: 'down',
      summary: 'Stop the local test cluster',
      description: 'Stops the nodes that `plenum cluster up` started. Their data is not deleted.',
      options: LOCAL_OPTIONS,
      examples: ['plenum cluster down -e local', 'plenum cluster down -e local --node bao-1'],
      run: async (options, screen) => (await commands()).down(options, screen),
    }),
    ...KEY_COMMANDS,
    defineCommand({
      name: 'renew',
      summary: 'Renew certificates and credentials before they expire',
      description:
        'Renews certificates that expire within 60 days, one node at a time and without a restart. Then renews the credentials on this machine that expire soon. Designed to run daily. A host that `plenum server install` set up renews its own certificate.',
      options: RENEW_OPTIONS,
      examples: ['plenum cluster renew -e prod', 'plenum cluster renew -e prod --deploy ./send.sh --schedule systemd'],
      run: async (options, screen) =>
        options.installed === true
          ? (await import('./installed-node.ts')).renew(options, screen)
          : (await import('./cluster-renew.ts')).renew(options, screen),
    }),
  ],
})
