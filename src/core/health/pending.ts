/** Reports what plenum.yaml declares and Vault does not have yet. */
import { abridged } from '../../base/text/plural.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import type { Session } from '../entries/find.ts'
import type { Address } from '../plan/index.ts'
import { isPrivateStore } from '../reconcile/private-store.ts'
import { hasOtherDeclarations } from '../runtime/last-applied.ts'
import { canListProcesses } from '../workloads/local-processes.ts'
import { locationOf } from '../workloads/location.ts'
import { mustServe } from '../workloads/serving.ts'
import type { CheckContext } from './context.ts'
import { type Finding, listed, routine } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** On a private store, this is usually another branch's state, and `plenum apply` would delete that branch's entries. */
export async function pendingFindings(
  { session }: CheckContext,
  addresses: readonly (Address | `${'env' | 'host'}:${string}`)[],
  label: string,
): Promise<Finding[]> {
  if (addresses.length === 0) return []
  if (!(await isPrivateStore(session))) return listed(addresses, label, `run ${plenum('apply')}`)
  if (!(await waitsForRun(session))) return listed(addresses, label, `run ${plenum('up')}`)
  const gap = `the changes that the next ${plenum('run')} applies`
  return [routine(`${gap}: ${abridged(addresses, 3)}`, undefined, { gap })]
}

/** Whether nothing reads a developer's embedded Vault until `plenum run` or `exec` has applied plenum.yaml. */
export async function waitsForRun(session: Session): Promise<boolean> {
  const { endpoint, target, environment } = session
  const isOnHost = !target.containers && locationOf(session)?.compose === undefined
  // With a running server, `exec` applies only after a change of branch or checkout.
  const willApply = endpoint.connection.local !== undefined || (canListProcesses() && hasOtherDeclarations(session))
  return (
    endpoint.kind === 'embedded' && isOnHost && willApply && isDevelopment(environment) && !(await mustServe(session))
  )
}
