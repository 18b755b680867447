/** Fails verification while a revocation is missing from a policy, or is waiting for Vault's administrator. */
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import { accessOf, isConfined, roleOf } from '../../hub/index.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { pendingProblem, readPending, warnOfUnseenPending } from '../credentials/pending-revocations.ts'
import { connect } from '../runtime/connect.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { checkEnforcement, warnOfUncheckedRevocations } from '../credentials/lost-revocations.ts'
import { requireVaultReachable } from './verify-roles.ts'

/**
 * If `project` is set, revocations of other projects are ignored.
 *
 * `verify` can run without a token, and the roles that it tests cannot read the records of revocations. This
 * function therefore tries the operator's credentials, then the local credentials of the `ci` role. It warns if neither
 * works.
 * @throws {ProblemsError | VaultError}
 */
export async function requireRevocationsEnforced(
  open: OpenHub,
  endpoint: Endpoint,
  operator: () => VaultClient,
  { project, observer, signal }: OperationOptions & { readonly project?: string | undefined },
): Promise<void> {
  const { hub, target } = open
  await requireVaultReachable(endpoint, signal)
  let hasSeenPending = !isConfined(target)
  for (const as of ['operator' as const, roleOf(accessOf(hub, target), { kind: 'ci' })]) {
    const readWith = async (client: VaultClient) => {
      const at = { hub, target, client, signal }
      return { pending: await readPending(at), ...(await checkEnforcement(at)) }
    }
    const read = async () =>
      as === 'operator' ? readWith(operator()) : withClient(connect(open, { as, endpoint }), readWith)
    const found = await read().catch((error: unknown) => {
      if (isWithoutAccess(error) || (!isConfined(target) && isLeftToRoles(error))) return undefined
      throw error
    })
    if (found === undefined) continue
    const isOwn = ({ of = '' }: { readonly of?: string }): boolean =>
      project === undefined || !of.startsWith('project:') || of === `project:${project}`
    const problems = [...found.pending.filter(isOwn).map(pendingProblem), ...found.problems.filter(isOwn)]
    if (problems.length > 0) throw new ProblemsError(problems)
    if (found.isChecked) return
    hasSeenPending = true
  }
  if (!hasSeenPending) warnOfUnseenPending(observer)
  // A team's logins are not meant to read the record.
  else if (project === undefined) warnOfUncheckedRevocations(observer, 'run `plenum verify` with the `operator` role')
}

/** A login that cannot be set up only skips this check. The checks of the roles report a Vault that serves nothing. */
function isLeftToRoles(error: unknown): boolean {
  if (error instanceof VaultError)
    return ['vault-credentials', 'vault-sealed', 'vault-uninitialized'].includes(error.code)
  return error instanceof CommandError
}

function isWithoutAccess(error: unknown): boolean {
  if (error instanceof VaultError) return error.status === 400 || error.status === 403
  return error instanceof CommandError && ['token-missing', 'login-expired', 'credentials-missing'].includes(error.code)
}
