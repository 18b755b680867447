/** Defines `plenum server`. */
import { defineCommand } from '../../../terminal/command.ts'
import { GENERATE_ROOT_OPTIONS, SERVER_OPTIONS, STATUS_OPTIONS } from './options.ts'

export const SERVER_COMMAND = defineCommand({
  name: 'server',
  summary: 'Run the embedded Vault-compatible server on its own',
  description:
    'Runs the embedded server on a folder of its own, without a hub. It starts sealed and uninitialised, as Vault does: initialise and unseal it over the API. With --dev it runs in memory, unsealed, with a root token it prints: NOT SAFE for production. Takes the place of `vault server`: flags with one dash and configuration files in HCL or JSON are understood.',
  options: SERVER_OPTIONS,
  examples: ['plenum server --data ./vault', 'plenum server -config=vault.hcl', 'plenum server -dev'],
  run: async (options, screen) => (await import('./server.ts')).server(options, screen),
  commands: [
    defineCommand({
      name: 'generate-root',
      summary: 'Create a root token for a stopped store from its unseal shares',
      description:
        'Makes a root token for whoever has lost the last one: on the store of a server that is stopped, with its unseal shares, or with the key file that `plenum up` made. Asks for the shares without showing them, or reads them from files or standard input; finds the key file by itself. Without --data and --config it is the store of the hub. Prints the token once; the audit devices of the store record it.',
      options: GENERATE_ROOT_OPTIONS,
      examples: [
        'plenum server generate-root --data ./vault',
        'plenum server generate-root --data ./vault --shares shares.txt --out root-token',
        'plenum server generate-root --hub ./hub',
      ],
      run: async (options, screen) => (await import('./server-generate-root.ts')).generateRoot(options, screen),
    }),
    defineCommand({
      name: 'status',
      summary: "Show a server's seal, listeners, tokens and audit devices",
      description:
        "Shows the state of the server at VAULT_ADDR or --address, else of the hub's own, else at http://127.0.0.1:8200. Whether it is initialised and sealed needs no token; the rest needs one that may read sys/plenum/status. Exit status: 0 unsealed, 2 sealed, 1 unknown.",
      options: STATUS_OPTIONS,
      examples: [
        'plenum server status',
        'plenum server status --json',
        'plenum server status -address=https://vault:8200',
      ],
      run: async (options, screen) => (await import('./server-status.ts')).serverStatusCommand(options, screen),
    }),
    defineCommand({
      name: 'test',
      summary: 'Serve throwaway copies of the hub to a test framework',
      description:
        "Runs in-memory servers that hold the hub with placeholder values. It reads calls from stdin and responds on stdout, one line of JSON each, and exits when its input is closed. Plenum's pytest plugin uses it; docs/testing.md lists the calls.",
      examples: ['plenum server test < calls.jsonl'],
      run: async (options, screen) => (await import('./server-test.ts')).serveTests(options, screen),
    }),
  ],
})
