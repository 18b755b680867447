/** Reports what plenum.yaml declares and Vault does not have yet. */
import { abridged } from '../../base/text/plural.ts'
import type { Address } from '../plan/index.ts'
import { isPrivateStore } from '../reconcile/private-store.ts'
import { isOnDemand } from '../runtime/on-demand.ts'
import type { CheckContext } from './context.ts'
import { type Finding, listed, routine } from './outcome.ts'

/** On a private store, this is usually another branch's state, and `plenum apply` would delete that branch's entries. */
export async function pendingFindings(
  { session, isStopped }: CheckContext,
  addresses: readonly Address[],
  label: string,
): Promise<Finding[]> {
  if (addresses.length === 0) return []
  if (!(await isPrivateStore(session))) return listed(addresses, label, 'run `plenum apply`')
  if (!isStopped || session.endpoint.kind !== 'embedded' || !isOnDemand(session))
    return listed(addresses, label, 'run `plenum up`')
  const gap = 'the changes that the next `plenum run` applies'
  return [routine(`${gap}: ${abridged(addresses, 3)}`, undefined, { gap })]
}
