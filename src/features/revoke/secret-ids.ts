/** Finds the secret IDs that a revoked person may have copied. Read-only. */
import { type HubSecretId, listHubSecretIds } from '../../core/credentials/secret-ids.ts'
import type { Session } from '../../core/entries/find.ts'
import type { Scope } from './scope.ts'

export interface SuspectSecretId extends Pick<HubSecretId, 'role' | 'accessor' | 'createdAt' | 'issuer' | 'machine'> {
  /**
   * Why the secret ID is suspect. `issued`: the revoked person issued it. `same-machine`: someone else issued it on a
   * machine that the revoked person used. `unknown`: no person is recorded as its issuer.
   */
  readonly why: 'issued' | 'same-machine' | 'unknown'
}

export async function secretIdsOf(
  session: Session,
  { of, couldIssue }: Scope,
): Promise<{ issued: SuspectSecretId[]; gaps: string[] }> {
  if (!of.startsWith('person:')) return { issued: [], gaps: [] }
  const { secretIds, hidden } = await listHubSecretIds(session)
  const machines = secretIds.flatMap(({ issuer, machine }) => (issuer === of ? (machine ?? []) : []))
  const issued = secretIds.flatMap(({ role, accessor, createdAt, issuer, machine }): SuspectSecretId[] => {
    const listed = (why: SuspectSecretId['why']) => [{ role, accessor, createdAt, issuer, machine, why }]
    if (issuer === of) return listed('issued')
    if (machine !== undefined && machines.includes(machine)) return listed('same-machine')
    return couldIssue && issuer?.startsWith('person:') !== true ? listed('unknown') : []
  })
  const gap = `could not check who issued the secret IDs of ${hidden.join(', ')}: this token is not allowed to list them`
  return { issued, gaps: hidden.length === 0 ? [] : [gap] }
}
