/**
 * The revocations of a confined hub that have begun and are not finished. Until Vault's administrator has run the script,
 * no policy shows them, so this record does. Of the hub's roles only the operator may write it.
 */
import { randomBytes } from 'node:crypto'
import { z } from 'zod'
import { shellQuote } from '../../airflow/index.ts'
import type { Problem } from '../../base/findings/failure.ts'
import { isConfined, pendingRevocationsPath } from '../../hub/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { changeRecord, readRecord, type RecordTarget, type VaultRecord } from '../backups/vault-record.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

export interface PendingRevocation {
  /** `kind:name` */
  readonly of: string
  /** The administrator's script runs only while the record has this ID. */
  readonly id: string
  /** Unix ms. */
  readonly at: number
  /** The roles that get no new credentials, by their names in Vault. */
  readonly roles: readonly string[]
}

type At = RecordTarget & Pick<OpenHub, 'target'>

const RECORD: VaultRecord<{ pending: readonly PendingRevocation[] }> = {
  pathOf: pendingRevocationsPath,
  schema: z.object({
    pending: z.array(
      z.object({ of: z.string(), id: z.string().min(1), at: z.number().min(0).max(8e15), roles: z.array(z.string()) }),
    ),
  }),
  empty: { pending: [] },
}

/** Empty unless the hub is confined. @throws {BackupError | VaultError} */
export async function readPending(at: At): Promise<readonly PendingRevocation[]> {
  return isConfined(at.target) ? (await readRecord(RECORD, at)).content.pending : []
}

/** Returns its ID. One that is pending already keeps its ID, so that a script that waits in a ticket stays valid. */
export async function addPending(at: At, { of, roles }: Pick<PendingRevocation, 'of' | 'roles'>): Promise<string> {
  let id = ''
  await changeRecord(RECORD, at, ({ pending }) => {
    const earlier = pending.find((one) => one.of === of)
    id = earlier?.id ?? randomBytes(16).toString('hex')
    return { pending: [...pending.filter((one) => one !== earlier), { of, id, at: earlier?.at ?? Date.now(), roles }] }
  })
  return id
}

export async function removePending(at: At, of: string): Promise<void> {
  if ((await readPending(at)).some((one) => one.of === of))
    await changeRecord(RECORD, at, ({ pending }) => ({ pending: pending.filter((one) => one.of !== of) }))
}

/** The pending revocation that takes this role's credentials. */
export async function pendingOfRole(at: At, role: string): Promise<PendingRevocation | undefined> {
  return (await readPending(at)).find(({ roles }) => roles.includes(role))
}

export function pendingProblem({ of }: Pick<PendingRevocation, 'of'>): Problem & { readonly hint: string } {
  const call = `plenum revoke ${shellQuote(of)}`
  return {
    code: 'revocation-pending',
    message: `the revocation of ${of} is NOT finished: leaked tokens and values may still work`,
    hint: `run \`${call}\`: it finishes, or prints the script that Vault's administrator has to run first; \`${call} --lift\` withdraws it`,
  }
}

export function warnOfUnseenPending(observer: Observer): void {
  const text = 'this login cannot see whether a revocation is waiting for the administrator'
  warn(observer, text, "run `plenum revoke` with the operator's token", 'revocation-pending')
}

export async function warnOfPending(at: At, observer: Observer): Promise<void> {
  const pending = await unlessDenied(() => readPending(at))
  if (pending === 'hidden') return warnOfUnseenPending(observer)
  for (const { message, hint, code } of pending.map(pendingProblem)) warn(observer, message, hint, code)
}
