/**
 * Tracks revocations that are waiting for Vault's administrator.
 *
 * With `confined: true`, only the administrator may change policies, so `plenum revoke` prints a script for them. Until
 * the script runs, the policies show no sign of the revocation, so Plenum keeps a separate record in Vault. Of the
 * hub's roles, only `operator` may write that record.
 */
import { randomBytes } from 'node:crypto'
import * as z from 'zod'
import { shellQuote } from '../../airflow/index.ts'
import type { Problem } from '../../base/findings/failure.ts'
import { isConfined, pendingRevocationsPath } from '../../hub/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { changeRecord, readRecord, type RecordTarget, type VaultRecord } from '../records/vault-record.ts'
import { refuseDamagedRecord } from '../backups/errors.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface PendingRevocation {
  /** What is being revoked, as `kind:name`. */
  readonly of: string
  /**
   * Identifies this pending revocation. The administrator's script runs only while this ID is still stored in Vault.
   */
  readonly id: string
  /** When the revocation started, in Unix ms. */
  readonly at: number
  /** The Vault names of the roles that must not get new credentials. */
  readonly roles: readonly string[]
}

type PendingTarget = RecordTarget & Pick<OpenHub, 'target'>

const RECORD: VaultRecord<{ pending: readonly PendingRevocation[] }> = {
  pathOf: pendingRevocationsPath,
  schema: z.object({
    pending: z.array(
      z.object({ of: z.string(), id: z.string().min(1), at: z.number().min(0).max(8e15), roles: z.array(z.string()) }),
    ),
  }),
  empty: { pending: [] },
  ifDamaged: refuseDamagedRecord,
}

/**
 * Returns the revocations that are waiting for Vault's administrator. Always empty without `confined: true`.
 * @throws {BackupError | VaultError}
 */
export async function readPending(at: PendingTarget): Promise<readonly PendingRevocation[]> {
  return isConfined(at.target) ? (await readRecord(RECORD, at)).content.pending : []
}

/**
 * Records a pending revocation and returns its ID. If the same revocation is already pending, its ID is reused. A
 * script that was already sent to the administrator therefore stays valid.
 */
export async function addPending(
  at: PendingTarget,
  { of, roles }: Pick<PendingRevocation, 'of' | 'roles'>,
): Promise<string> {
  let id = ''
  await changeRecord(RECORD, at, ({ pending }) => {
    const earlier = pending.find((one) => one.of === of)
    id = earlier?.id ?? randomBytes(16).toString('hex')
    return { pending: [...pending.filter((one) => one !== earlier), { of, id, at: earlier?.at ?? Date.now(), roles }] }
  })
  return id
}

export async function removePending(at: PendingTarget, of: string): Promise<void> {
  if ((await readPending(at)).some((one) => one.of === of))
    await changeRecord(RECORD, at, ({ pending }) => ({ pending: pending.filter((one) => one.of !== of) }))
}

/** Returns the pending revocation that covers this role's credentials, if any. */
export async function pendingOfRole(at: PendingTarget, role: string): Promise<PendingRevocation | undefined> {
  return (await readPending(at)).find(({ roles }) => roles.includes(role))
}

export function pendingProblem({ of }: Pick<PendingRevocation, 'of'>): Problem & { readonly hint: string } {
  const call = `revoke ${shellQuote(of)}`
  return {
    code: 'revocation-pending',
    message: `the revocation of ${of} is NOT finished: leaked tokens and values may still work`,
    hint: `run ${plenum(call)} to finish the revocation. If Vault's administrator must act first, that command prints a script for them. To cancel the revocation, run ${plenum(`${call} --lift`)}`,
  }
}

export function warnOfUnseenPending(observer: Observer): void {
  const text = 'this token is not allowed to check for revocations that are waiting for the Vault administrator'
  warn(observer, text, `run ${plenum('revoke')} with a token of the \`operator\` role`, 'revocation-pending')
}

export async function warnOfPending(at: PendingTarget, observer: Observer): Promise<void> {
  const pending = await unlessDenied(() => readPending(at))
  if (pending === 'hidden') return warnOfUnseenPending(observer)
  for (const { message, hint, code } of pending.map(pendingProblem)) warn(observer, message, hint, code)
}
