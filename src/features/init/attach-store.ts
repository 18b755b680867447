/**
 * Handles `plenum init` in a folder that already has a plenum.yaml. Connects the folder to the store (the embedded
 * server's data folder) that plenum.yaml names.
 */
import { findEmbeddedLoss, forgetStore, shareStore } from '../../core/runtime/embedded/missing-store.ts'
import { type Observer, silent } from '../../core/runtime/observer.ts'
import {
  embeddedOf,
  type EnvironmentOptions,
  type FoundHub,
  type OpenHub,
  openHub,
  peekHub,
} from '../../core/runtime/open-hub.ts'
import { claimServiceStore, resetServiceStore } from '../../core/runtime/service/claim.ts'
import { findOthersStore } from '../../core/runtime/service/problems.ts'
import { servicePaths } from '../../core/runtime/service/store.ts'
import { locateStores } from '../../core/runtime/store-location.ts'

export interface AttachOptions extends EnvironmentOptions {
  /**
   * If true, a missing store (the embedded server's data folder) is not an error. The server creates an empty store
   * when it next starts.
   */
  readonly newStore?: boolean | undefined
  /** Returns the outcome without changing anything. Default: false. */
  readonly dryRun?: boolean | undefined
  readonly observer?: Observer | undefined
  /** Asks the user whether this folder may share the embedded server's data with another project folder. */
  readonly approve: (problem: string) => Promise<boolean>
}

export type Attached =
  { readonly outcome: 'unchanged' | 'declined' | 'reset' } | { readonly outcome: 'shared'; readonly store: string }

/**
 * Connects an existing plenum.yaml to its store, the embedded server's data folder. Never deletes a store and never
 * changes plenum.yaml.
 * @throws {CommandError | ProblemsError}
 */
export async function attachStore(found: FoundHub, options: AttachOptions): Promise<Attached> {
  const { dryRun = false } = options
  const open = (environment: string) => openHub({ ...options, hub: found.file, environment }, silent, 'unchecked')
  const declared = peekHub(found, options)
  if (declared?.environments.get(options.environment)?.kind === 'service') {
    const attached = await attachService(open(options.environment), options)
    if (attached.outcome !== 'unchanged') return attached
  }
  if (options.newStore === true) {
    const hub = open(options.environment)
    if (findEmbeddedLoss(hub) !== undefined) {
      if (!dryRun) forgetStore(hub)
      return { outcome: 'reset' }
    }
  }
  const [environment] = declared === undefined ? [] : embeddedOf(declared)
  if (environment === undefined) return { outcome: 'unchanged' }
  const hub = open(environment)
  const outcome = await shareStore(hub, options)
  return outcome === 'shared' ? { outcome, store: locateStores(hub).named } : { outcome }
}

async function attachService(
  hub: OpenHub,
  { newStore, dryRun, approve, observer = silent }: AttachOptions,
): Promise<Attached> {
  if (newStore === true)
    return { outcome: (await resetServiceStore(hub, { observer, dryRun })) ? 'reset' : 'unchanged' }
  const other = findOthersStore(hub)
  if (other === undefined) return { outcome: 'unchanged' }
  const outcome = await claimServiceStore(hub, { observer, dryRun, approve })
  return outcome === 'moved' ? { outcome: 'shared', store: servicePaths(hub.config, other.id).data } : { outcome }
}
