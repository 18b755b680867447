/** Builds the instructions that the operator passes on to a teammate with an invite link. Pure. */
import { isLoopback } from '../../../core/runtime/endpoint.ts'
import { type OpenHub } from '../../../core/runtime/open-hub.ts'
import { LOCAL_VAULT } from '../../../hub/local-vault.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

/** Returns the steps for redeeming an invite. `page` is the address of a shared web UI. */
export function inviteSteps(hub: OpenHub, name: string, address: string, page: string | undefined): string[] {
  const intro = `Ask ${name} to run this command in a clone of the hub's repository and paste the invite link:`
  const login = `  ${commandLine('login --invite', hub.environment)}`
  const browser = `The link also works in a browser${page === undefined ? ` on a machine that runs ${plenum('ui')}` : ''}.`
  if (hub.target.kind === 'remote') return [intro, login, browser]
  const steps = [intro, `  export VAULT_ADDR=${address}`, login, browser]
  if (!isLoopback(address)) return steps
  const server = hub.target.kind === 'service' ? LOCAL_VAULT.service : plenum('up', hub.environment)
  const { port } = new URL(address)
  return [
    ...steps,
    `That address is reachable only from this machine, and only while ${server} is running. From another machine, ${name} first needs a tunnel:`,
    `  ssh -N -L ${port}:127.0.0.1:${port} THIS-MACHINE`,
    'For a team, a shared Vault is simpler: see docs/guides/team.md.',
  ]
}
