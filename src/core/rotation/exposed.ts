/** Tells rotation which values a revoked host or person could read. The `rotate` role may not read the full records. */
import * as z from 'zod'
import { ownFolder } from '../../hub/index.ts'
import type { Entry } from '../entries/entry.ts'
import { changeRecord, readRecord, type RecordTarget, type VaultRecord } from '../records/vault-record.ts'

interface Exposed {
  readonly of: string
  /** In Unix ms, by Vault's clock. */
  readonly until: number
  readonly entries: readonly string[]
}

const RECORD: VaultRecord<{ readonly exposed: readonly Exposed[] }> = {
  pathOf: (hub) => `${ownFolder(hub)}/rotation/exposed`,
  schema: z.object({ exposed: z.array(z.object({ of: z.string(), until: z.number(), entries: z.array(z.string()) })) }),
  isLarge: true,
  empty: { exposed: [] },
}

export function setExposed(at: RecordTarget, one: Exposed): Promise<void> {
  return changeRecord(RECORD, at, ({ exposed }) => ({
    exposed: [...exposed.filter(({ of }) => of !== one.of), ...(one.entries.length === 0 ? [] : [one])],
  }))
}

/** Whether the value that the entry got at `writtenAt` is exposed. */
export async function wasExposed(
  at: RecordTarget,
  { kind, id }: Pick<Entry, 'kind' | 'id'>,
  writtenAt: number,
): Promise<boolean> {
  const { exposed } = (await readRecord(RECORD, at)).content
  return exposed.some(({ until, entries }) => writtenAt <= until && entries.includes(`${kind}:${id}`))
}
