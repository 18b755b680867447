/** Tells the operator what a teammate has to do with an invite link. Pure. */
import { isLoopback } from '../../../core/runtime/endpoint.ts'
import { callFor, type OpenHub } from '../../../core/runtime/open-hub.ts'

/** `page` is the address of a web UI that serves others, which passes requests on to Vault. */
export function inviteSteps(hub: OpenHub, name: string, vaultAddress: string, page: string | undefined): string[] {
  const intro = `In a clone of this hub, ${name} runs this and pastes the link:`
  const login = `  ${callFor('login --invite', hub)}`
  const browser = `The link also works in a browser${page === undefined ? ' on a machine that runs `plenum ui`' : ''}.`
  if (hub.target.kind === 'remote') return [intro, login, browser]
  const isLocal = isLoopback(vaultAddress)
  const address = isLocal && page !== undefined ? `${new URL(page).origin}/env/${hub.environment}` : vaultAddress
  const steps = [intro, `  export VAULT_ADDR=${address}`, login, browser]
  if (!isLoopback(address)) return steps
  const { port } = new URL(address)
  return [
    ...steps,
    `Only this machine can reach that address, and only while \`${callFor('up', hub)}\` runs. From another machine, ${name} first needs a tunnel:`,
    `  ssh -N -L ${port}:127.0.0.1:${port} THIS-MACHINE`,
    'For a team, a shared Vault is simpler: see docs/people.md.',
  ]
}
