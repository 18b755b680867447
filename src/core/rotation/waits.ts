/**
 * Why a rotation last had to wait, for machines without the audit log. It decides nothing, so it is kept apart from the
 * rotation record and its lock.
 */
import * as z from 'zod'
import { ownFolder } from '../../hub/index.ts'
import type { Entry } from '../entries/entry.ts'
import { changeRecord, readRecord, type RecordTarget, type VaultRecord } from '../records/vault-record.ts'

export const IN_GRACE = 'the grace period lasts until'

type Named = Pick<Entry, 'kind' | 'id'>

/** `rotatedAt` identifies the rotation. */
const WAITS = z.object({ rotatedAt: z.number(), reasons: z.array(z.string()) })
const NONE = { rotatedAt: 0, reasons: [] }

function recordOf({ kind, id }: Named): VaultRecord<z.infer<typeof WAITS>> {
  return {
    pathOf: (hub) => `${ownFolder(hub)}/rotation/records/waits/${kind}/${id}`,
    schema: WAITS,
    empty: NONE,
    ifDamaged: () => NONE,
  }
}

export async function readWaits(at: RecordTarget, entry: Named, rotatedAt: number): Promise<string[]> {
  const { content } = await readRecord(recordOf(entry), at)
  return content.rotatedAt === rotatedAt ? content.reasons : []
}

export function saveWaits(at: RecordTarget, entry: Named, rotatedAt: number, reasons: string[]): Promise<void> {
  return changeRecord(recordOf(entry), at, () => ({ rotatedAt, reasons }))
}
