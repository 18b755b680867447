/** Error codes for `plenum agent`. */
export const AGENT = {
  'agent-folder': {
    happened: '`agent.json` or `agent_token` in the credential folder is missing, unreadable or invalid',
    fix: 'set `agent` for the environment in `plenum.yaml`, run `plenum up`, and start the agent with a read-only role',
  },
  'agent-address': {
    happened:
      'the agent cannot listen on its port or socket: the address is already in use, or the socket cannot be created',
    fix: 'check whether the agent is already running. If not, choose another address with `--port` or `--socket`',
  },
  'agent-loopback': {
    happened:
      "the agent's credential folder has no `agent_token`, so any user on this machine can read secrets with the agent's role",
    fix: '[give the clients the token](credentials.md#the-agents-token), and then the agent',
  },
  'agent-outage': {
    happened:
      'Vault is unavailable, so the agent serves cached responses and rejects requests that are not in its cache',
    fix: 'make Vault available again. The agent stops serving a cached response once it is older than the `agent.outage` setting',
  },
  'agent-shut-out': {
    happened: "Vault rejected the agent's login, so the agent has cleared its cache",
    fix: "if the role was revoked, lift the revocation. Then put valid credentials in the agent's credential folder",
  },
  'agent-store': {
    happened: 'the agent cannot open or write its cache on disk',
    fix: 'free up disk space, or choose a writable folder with `--store`. The cache is refilled as clients read secrets',
  },
}
