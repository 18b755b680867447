/**
 * Decides whether a change may begin: what it depends on must be in place, the user must not have interrupted, and
 * Vault must still answer. So a server that is down gives a few errors, not ten thousand.
 */
import { folderOfPolicy, type Hub, type HubAccess, layoutPolicies, rolePlaceOf } from '../../hub/index.ts'
import { type Address, addressOf, type Change, idOf, type Plan } from '../plan/index.ts'
import { VaultError, type VaultErrorCode } from '../../vault/index.ts'
import type { Outcome } from './report.ts'
import { roleAt } from './find-role.ts'
import type { Sources } from './waves.ts'

/** Failures that the next request would meet as well. */
const OUTAGES: ReadonlySet<VaultErrorCode> = new Set([
  'vault-unreachable',
  'vault-timeout',
  'vault-tls',
  'vault-sealed',
  'vault-uninitialized',
  'vault-rate-limited',
])

/** After so many of them in a row, without a success between, nothing more is begun. */
const MAX_OUTAGES = 10

interface GateOptions {
  readonly access: HubAccess
  readonly hub: Hub
  readonly sources: Sources
  readonly plan: Plan
  readonly signal: AbortSignal | undefined
}

export class Gate {
  readonly #options: GateOptions
  /** Everything that is not in Vault as declared. */
  readonly #undone: Set<Address>
  /** The first policy, role or auth method that is not as declared. Nothing moves away from its readers then. */
  #lackingAccess: Address | undefined
  /** The first entry that is not at all of its paths. The roles that read the old paths stay then. */
  #unplaced: Address | undefined
  #outages = 0

  constructor(options: GateOptions) {
    this.#options = options
    // A role must not hand out a policy with other rules. A drifted entry stops nothing: others take the value that
    // Vault has.
    const { drifted, blocked, administrator } = options.plan
    this.#undone = new Set(drifted.flatMap(({ kind, address }) => (kind === 'policy' ? address : [])))
    // The administrator deletes a reader's role only after its entries have moved.
    const leaving = new Set(
      administrator?.changes.flatMap(({ action, address }) => (action === 'delete' ? address : [])),
    )
    this.#lackingAccess = [...drifted, ...blocked].find((one) => isAccess(one) && !leaving.has(one.address))?.address
    this.#unplaced = (drifted.find(({ path }) => path !== undefined) ?? blocked[0])?.address
  }

  reasonToSkip(change: Change): string | undefined {
    if (this.#options.signal?.aborted === true) return 'interrupted'
    if (this.#outages >= MAX_OUTAGES) return 'Vault does not answer any more'
    const missing =
      this.#dependenciesOf(change).find((address) => this.#undone.has(address)) ?? this.#holdingBack(change)
    return missing === undefined ? undefined : `${missing} is not in Vault as declared`
  }

  note(change: Change, outcome: Outcome): void {
    if (outcome.status !== 'applied') {
      const { address, action, place } = change
      // One copy that fails does not keep the others old.
      if (place?.kind !== 'copy') this.#undone.add(address)
      if (place !== undefined) this.#unplaced ??= address
      if (isAccess(change) && action !== 'delete') this.#lackingAccess ??= address
    }
    const error = outcome.status === 'failed' ? outcome.error : undefined
    if (error instanceof VaultError && OUTAGES.has(error.code)) this.#outages += 1
    else if (outcome.status !== 'skipped') this.#outages = 0
  }

  /** Keeps the old way to a secret open as long as the new one is not complete. */
  #holdingBack({ action, kind, address, place }: Change): Address | undefined {
    if (place?.kind === 'move' || place?.kind === 'surplus') return this.#lackingAccess
    if (action !== 'delete' || (kind !== 'role' && kind !== 'policy')) return undefined
    const { hub, access } = this.#options
    const { name } = rolePlaceOf(idOf(address))
    const isReader = layoutPolicies(hub).includes(name) || folderOfPolicy(hub, name) !== undefined
    return isReader && !access.policies.has(name) ? (this.#lackingAccess ?? this.#unplaced) : undefined
  }

  #dependenciesOf({ action, kind, address, place }: Change): readonly Address[] {
    const { access, hub, sources } = this.#options
    if (place?.kind === 'surplus') return [address]
    if (action === 'delete') return kind === 'policy' ? [addressOf('role', idOf(address))] : []
    if (kind === 'mount' || kind === 'auth' || kind === 'policy') return []
    if (kind !== 'role') return [addressOf('mount', hub.vault.mount), address, ...(sources.get(address) ?? [])]
    const policies = roleAt(access, address)?.policies ?? []
    return [addressOf('auth', rolePlaceOf(idOf(address)).mount), ...policies.map((name) => addressOf('policy', name))]
  }
}

function isAccess({ kind }: Pick<Change, 'kind'>): boolean {
  return kind === 'auth' || kind === 'policy' || kind === 'role'
}
