/** With `confined: true`, fails verification while a revocation is waiting for Vault's administrator. */
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import { accessOf, isConfined, roleOf } from '../../hub/index.ts'
import { VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { pendingProblem, readPending, warnOfUnseenPending } from '../credentials/pending-revocations.ts'
import { connect } from '../runtime/connect.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

/**
 * Throws if a revocation is waiting for Vault's administrator. If `project` is set, revocations of other projects are
 * ignored.
 *
 * `verify` can run without a token, and the roles that it tests cannot read the list of pending revocations. This
 * function therefore tries the operator's credentials, then the local credentials of the `ci` role. It warns if neither
 * works.
 * @throws {ProblemsError | VaultError}
 */
export async function requireNonePending(
  open: OpenHub,
  endpoint: Endpoint,
  { project, observer, signal }: OperationOptions & { readonly project?: string | undefined },
): Promise<void> {
  const { hub, target } = open
  if (!isConfined(target)) return
  for (const as of ['operator' as const, roleOf(accessOf(hub, target), { kind: 'ci' })]) {
    const read = async () =>
      withClient(connect(open, { as, endpoint }), (client) => readPending({ hub, target, client, signal }))
    const pending = await read().catch((error: unknown) => {
      if (isWithoutAccess(error)) return undefined
      throw error
    })
    if (pending === undefined) continue
    const own = pending.filter(
      ({ of }) => project === undefined || !of.startsWith('project:') || of === `project:${project}`,
    )
    if (own.length > 0) throw new ProblemsError(own.map(pendingProblem))
    return
  }
  warnOfUnseenPending(observer)
}

function isWithoutAccess(error: unknown): boolean {
  if (error instanceof VaultError) return error.status === 400 || error.status === 403
  return error instanceof CommandError && ['token-missing', 'login-expired', 'credentials-missing'].includes(error.code)
}
