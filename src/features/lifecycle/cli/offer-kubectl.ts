/** Asks for the user's consent to use kubectl when no flag has granted it. */
import { CommandError } from '../../../base/findings/failure.ts'
import { type Kubectl, requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import { missingToken } from '../../../core/reconcile/verify-roles.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { accessOf, serviceAccountsOf } from '../../../hub/index.ts'
import { askYesNo } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'

/**
 * Returns a kubectl runner if the user agrees. The prompt appears only when a role needs kubectl to log in. There is no
 * prompt if kubectl has no current context.
 */
export async function offerKubectl(hub: OpenHub, screen: Screen, signal: AbortSignal): Promise<Kubectl | undefined> {
  const isUseful = accessOf(hub.hub, hub.target).roles.some(
    (role) => role.login && serviceAccountsOf(role.login).length > 0 && missingToken(hub, role),
  )
  if (!screen.interactive || !isUseful) return undefined
  const kubectl = await requestedKubectl(hub, { kubectl: true }, signal).catch((error: unknown) => {
    // Continue without kubectl. The report will list the untested roles and suggest --kubectl.
    if (error instanceof CommandError && ['kubectl-missing', 'kubectl-failed'].includes(error.code)) return undefined
    throw error
  })
  if (kubectl === undefined) return undefined
  const question = `Use kubectl with context ${kubectl.context} to get tokens for Airflow's service accounts and inspect its workloads?`
  return (await askYesNo(question, false, screen.io)) ? kubectl : undefined
}
