/**
 * The entries whose values the last apply compared with every rotated database user, and found unrelated. A pipeline
 * cannot let the rotation job read a new entry, so the job relies on this.
 */
import * as z from 'zod'
import type { Session } from '../../core/entries/find.ts'
import { ifDenied } from '../../core/health/denied.ts'
import { changeRecord, readRecord, type VaultRecord } from '../../core/records/vault-record.ts'
import { WHOLE_HUB } from '../../hub/entry-index.ts'
import { catalogFolder, type DeclaredEntry } from '../../hub/index.ts'

/** One path per line, because OpenBao limits the number of strings in a request. */
const COMPARED: VaultRecord<{ readonly paths: string }> = {
  pathOf: ({ name }) => `${catalogFolder(name)}/${WHOLE_HUB}/compared`,
  schema: z.object({ paths: z.string() }),
  empty: { paths: '' },
  ifDamaged: () => ({ paths: '' }),
}

export async function readComparedPaths(session: Session): Promise<string[]> {
  return (await readRecord(COMPARED, session)).content.paths.split('\n')
}

export async function recordCompared(session: Session, entries: readonly DeclaredEntry[]): Promise<void> {
  const paths = entries.map(({ path }) => path).join('\n')
  await changeRecord(COMPARED, session, (stored) => (stored.paths === paths ? undefined : { paths })).catch(ifDenied)
}
