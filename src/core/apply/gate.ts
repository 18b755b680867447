/**
 * Decides whether a change may start. A change may start if its dependencies are in place, the user has not interrupted
 * the apply, and Vault is still responding. Because of the last condition, an outage produces a few errors instead of
 * thousands.
 */
import { folderOfPolicy, type Hub, type HubAccess, layoutPolicies, parseRoleLocation } from '../../hub/index.ts'
import { type Address, addressOf, type Change, idOf, type Plan } from '../plan/index.ts'
import { VaultError, type VaultErrorCode } from '../../vault/index.ts'
import type { Outcome } from './report.ts'
import { roleAt } from './find-role.ts'
import type { Sources } from './waves.ts'

/** Error codes that indicate an outage, so the next request would fail too. */
const OUTAGES: ReadonlySet<VaultErrorCode> = new Set([
  'vault-unreachable',
  'vault-timeout',
  'vault-tls',
  'vault-sealed',
  'vault-uninitialized',
  'vault-rate-limited',
])

/** No more changes are started after this many consecutive outage errors. */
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
  /** The objects whose state in Vault does not match their declaration. */
  readonly #undone: Set<Address>
  /**
   * The first policy, role or auth method that differs from its declaration. While this is set, all entries stay at
   * their old paths, because clients may not have access to the new paths.
   */
  #lackingAccess: Address | undefined
  /**
   * The first entry that could not be moved or copied to a new path. While this is set, Plenum keeps the roles that can
   * read the old paths.
   */
  #unplaced: Address | undefined
  #outages = 0

  constructor(options: GateOptions) {
    this.#options = options
    // If a policy was changed outside Plenum, block changes to the roles that use it, because those roles could grant
    // unexpected permissions. An entry that was changed outside Plenum blocks nothing: references to the entry use its
    // current value in Vault.
    const { drifted, blocked, administrator } = options.plan
    this.#undone = new Set(drifted.flatMap(({ kind, address }) => (kind === 'policy' ? address : [])))
    // A role or policy that is waiting to be deleted must not block entries from moving. That would be a deadlock,
    // because Vault's administrator deletes the old role only after the move.
    const leaving = new Set(
      administrator?.changes.flatMap(({ action, address }) => (action === 'delete' ? address : [])),
    )
    this.#lackingAccess = [...drifted, ...blocked].find((one) => isAccess(one) && !leaving.has(one.address))?.address
    this.#unplaced = (drifted.find(({ path }) => path !== undefined) ?? blocked[0])?.address
  }

  reasonToSkip(change: Change): string | undefined {
    if (this.#options.signal?.aborted === true) return 'interrupted'
    if (this.#outages >= MAX_OUTAGES) return 'Vault has stopped responding'
    const missing =
      this.#dependenciesOf(change).find((address) => this.#undone.has(address)) ?? this.#holdingBack(change)
    return missing === undefined ? undefined : `depends on ${missing}, which does not match its declaration in Vault`
  }

  note(change: Change, outcome: Outcome): void {
    if (outcome.status !== 'applied') {
      const { address, action, place } = change
      // A failed copy must not block updates to the entry's other copies.
      if (place?.kind !== 'copy') this.#undone.add(address)
      if (place !== undefined) this.#unplaced ??= address
      if (isAccess(change) && action !== 'delete') this.#lackingAccess ??= address
    }
    const error = outcome.status === 'failed' ? outcome.error : undefined
    if (error instanceof VaultError && OUTAGES.has(error.code)) this.#outages += 1
    else if (outcome.status !== 'skipped') this.#outages = 0
  }

  /**
   * Returns the policy, role, auth method or entry that this change must wait for, if any. A change waits if it would
   * cut clients off from a secret's old path before they can read the new path.
   */
  #holdingBack({ action, kind, address, place }: Change): Address | undefined {
    if (place?.kind === 'move' || place?.kind === 'surplus') return this.#lackingAccess
    if (action !== 'delete' || (kind !== 'role' && kind !== 'policy')) return undefined
    const { hub, access } = this.#options
    const { name } = parseRoleLocation(idOf(address))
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
    return [
      addressOf('auth', parseRoleLocation(idOf(address)).mount),
      ...policies.map((name) => addressOf('policy', name)),
    ]
  }
}

function isAccess({ kind }: Pick<Change, 'kind'>): boolean {
  return kind === 'auth' || kind === 'policy' || kind === 'role'
}
