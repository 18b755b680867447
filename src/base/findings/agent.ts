/** `plenum agent`. */
export const AGENT = {
  'agent-folder': {
    happened: 'the credential folder has no usable `agent.json`',
    mend: 'give the environment the key `agent`, run `plenum up`, and name a role that only reads',
  },
  'agent-address': {
    happened: 'the port or socket is taken, or cannot be made',
    mend: 'see whether the agent runs already; else choose another with `--port` or `--socket`',
  },
  'agent-loopback': {
    happened: 'the agent listens on a port, so every local user reads as its role',
    mend: 'give the role a machine or pod of its own, or use `--socket`',
  },
  'agent-outage': {
    happened: 'Vault does not answer, so the agent serves old answers and refuses what it does not have',
    mend: 'bring Vault back before `agent.outage` has passed',
  },
  'agent-shut-out': {
    happened: "the agent's login is refused, so it has emptied its store",
    mend: 'lift the revocation if there is one, and put valid credentials into its folder',
  },
  'agent-store': {
    happened: "the agent's store cannot be opened or written",
    mend: 'make room, or choose a writable folder with `--store`; the store fills again as clients read',
  },
}
