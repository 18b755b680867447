/** Asks for the user's consent to run kubectl if `--kubectl` was not passed. */
import { CommandError } from '../../../base/findings/failure.ts'
import { type Kubectl, requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import { missingToken } from '../../../core/reconcile/verify-roles.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { accessOf, serviceAccountsOf } from '../../../hub/index.ts'
import { askYesNo } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'

/**
 * Asks whether Plenum may run kubectl, and returns a kubectl runner if the user agrees. Asks only if a role needs
 * kubectl to log in and kubectl has a current context.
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
  const question = `Use kubectl with context ${kubectl.context} to inspect Airflow's workloads and get tokens for their service accounts?`
  return (await askYesNo(question, false, screen.io)) ? kubectl : undefined
}
