/** Asks an Airflow with an external login whether it still needs the old copies of some entries. */
import { fingerprintKey } from '../../base/sensitive/index.ts'
import type { ProbedId } from '../../core/probe/answer.ts'
import { requireServed } from '../../core/probe/served.ts'
import { type VerificationOptions, verifyWithCredentials } from '../../core/reconcile/verify-roles.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { findWorkloads } from '../../core/workloads/find.ts'
import { accessOf } from '../../hub/index.ts'
import { rowsNeeded } from './compose/served.ts'
import type { Kubectl } from '../../core/kubernetes/kubectl.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface ServedOptions extends Pick<VerificationOptions, 'endpoint' | 'user' | 'observer' | 'signal'> {
  readonly entries: readonly ProbedId[]
  readonly kubectl: Kubectl | undefined
}

/** @throws {ImportError} unless Airflow gets Vault's current value for each entry. */
export async function requireServedExternally(hub: OpenHub, options: ServedOptions): Promise<void> {
  const [key, access] = [fingerprintKey(), accessOf(hub.hub, hub.target)]
  const { lookups } = await verifyWithCredentials(hub, { ...options, access, key })
  await requireServed(hub, {
    ...options,
    key,
    lookups,
    findWorkloads: () => findWorkloads(hub, options),
    refuse: (why, hint = `run ${plenum('verify')} to see why`) => rowsNeeded(why, hint),
  })
}
