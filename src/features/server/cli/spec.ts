/** Defines `plenum server`. */
import { defineCommand } from '../../../terminal/command.ts'
import { GENERATE_ROOT_OPTIONS, INSTALL_OPTIONS, SERVER_OPTIONS } from './options.ts'

export const SERVER_COMMAND = defineCommand({
  name: 'server',
  summary: 'Run the embedded Vault-compatible server without a hub',
  description:
    'Runs the embedded server on 127.0.0.1, without a hub. With --data it starts sealed, like Vault: initialise or unseal it through the API. With --dev it runs unsealed in memory and prints a root token. It serves only this machine: for production, install OpenBao or HashiCorp Vault.',
  options: SERVER_OPTIONS,
  examples: ['plenum server --data ./vault', 'plenum server --dev'],
  run: async (options, screen) => (await import('./server.ts')).server(options, screen),
  commands: [
    defineCommand({
      name: 'install',
      summary: 'Install an OpenBao or Vault node on this host, under systemd',
      description:
        "Installs the node that `plenum cluster export` describes. Creates the server's user, certificate, configuration and systemd units, and checks that the server responds over TLS. Shows all changes first, and undoes them if a step fails. Run it again without options to upgrade: it keeps the keys, data and settings, and restarts the server. Needs root, but no hub.",
      options: INSTALL_OPTIONS,
      examples: ['plenum server install --from vault-1.json --dry-run', 'plenum server install --yes'],
      run: async (options, screen) => (await import('./server-install.ts')).install(options, screen),
    }),
    defineCommand({
      name: 'generate-root',
      summary: "Create a root token offline from a server's unseal shares",
      description:
        "Creates a new root token if you no longer have one. Stop the server first. You need either its unseal shares or the key file created by `plenum up`. Shares are read from a hidden prompt, from files or from stdin. The key file is found automatically. Without --data, the command uses the hub's embedded server. The token is printed once, and the audit devices record its creation.",
      options: GENERATE_ROOT_OPTIONS,
      examples: [
        'plenum server generate-root --data ./vault',
        'plenum server generate-root --data ./vault --shares shares.txt --out root-token',
        'plenum server generate-root --hub ./hub',
      ],
      run: async (options, screen) => (await import('./server-generate-root.ts')).generateRoot(options, screen),
    }),
    defineCommand({
      name: 'test',
      summary: 'Serve throwaway copies of the hub to a test framework',
      description:
        "Runs in-memory servers that contain the hub's entries with placeholder values. Reads requests from stdin and writes responses to stdout, one line of JSON each, and exits when stdin is closed. Used by Plenum's pytest plugin. See docs/reference/library.md for the supported requests.",
      examples: ['plenum server test < calls.jsonl'],
      run: async (options, screen) => (await import('./server-test.ts')).serveTests(options, screen),
    }),
  ],
})
