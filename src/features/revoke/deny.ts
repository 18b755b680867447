/**
 * Writes the deny blocks of a revocation, and copies them to the record of active revocations.
 *
 * Invariant: the policies are written first, and a record that fails or hangs is only reported.
 */
import { randomBytes } from 'node:crypto'
import { CommandError } from '../../base/findings/failure.ts'
import { changePolicies } from '../../core/apply/write-policy.ts'
import type { Session } from '../../core/entries/find.ts'
import { type DenyBlock, readActive, recordBlocks } from '../../core/records/active-revocations.ts'
import { denialsIn, personPolicy, withDenial } from '../../hub/index.ts'
import { VaultError } from '../../vault/index.ts'
import { blocksOf, type Policies } from './policies.ts'
import type { Scope } from './scope.ts'
import { isUser } from './subject.ts'
import { plenum } from '../../base/findings/command-line.ts'

const RECORD_TIMEOUT_MS = 5000

/** Runs a request for the record with a timeout, and returns its failure instead of throwing it. */
async function tryRecord<T>(session: Session, work: (at: Session) => Promise<T>): Promise<T | Error> {
  const signal = AbortSignal.timeout(RECORD_TIMEOUT_MS)
  try {
    return await work({ ...session, signal })
  } catch (error) {
    if (signal.aborted) return new Error(`no response within ${RECORD_TIMEOUT_MS / 1000} s`)
    if (error instanceof VaultError || error instanceof CommandError) return error
    throw error
  }
}

/**
 * `safeAt` applies to the policies that lose all access. Returns a warning if the record could not be used.
 * @throws {CommandError | VaultError}
 */
export async function deny(
  session: Session,
  { of, denials, logins }: Scope,
  { at, safeAt }: Pick<DenyBlock, 'at' | 'safeAt'>,
): Promise<string | undefined> {
  let gap: string | undefined
  const readOrReport = async () => {
    const active = await tryRecord(session, readActive)
    if (active instanceof Error) gap ??= gapOf(active)
    return active
  }
  await changePolicies({ ...session, readActive: readOrReport }, async (edit) => {
    const written = new Map<string, string>()
    for (const { policy, patterns, loses } of denials) {
      const user = logins.find((one) => isUser(one) && one.kind !== 'person' && one.policy === policy)
      const isWhole = loses === 'everything'
      const denial = { id: randomBytes(8).toString('hex'), of, isWhole, safeAt: isWhole ? safeAt : 0 }
      const text = await edit(policy, (stored) => {
        const there = stored ?? (user && personPolicy(session.hub, user.name).text)
        const earlier = denialsIn(there).find((one) => one.of === of)
        return there && withDenial(there, { ...denial, at: earlier?.at ?? at }, patterns)
      })
      if (text !== undefined) written.set(policy, text)
    }
    gap = await recordRevocation(session, of, written)
  })
  return gap
}

/** Records the blocks that these policies have for one revocation. Returns a warning if that fails. */
export async function recordRevocation(session: Session, of: string, policies: Policies): Promise<string | undefined> {
  const blocks = blocksOf(policies).filter((one) => one.of === of)
  if (blocks.length === 0) return undefined
  const result = await tryRecord(session, (at) => recordBlocks(at, blocks))
  return result instanceof Error ? gapOf(result) : undefined
}

function gapOf({ message }: Error): string {
  return `cannot use the record of active revocations (${message}). If another command wrote policies at the same time, a revocation may be lost: run ${plenum('revoke')} to list them`
}
