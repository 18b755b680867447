/** Remembers the pinned settings that the operator last confirmed, in a record that no pipeline can write. */
import * as z from 'zod'
import { parseRecord } from '../../base/json/record.ts'
import type { Session } from '../../core/entries/find.ts'
import { HEARTBEAT } from '../../core/health/maintenance.ts'
import { changeRecord, readRecord, type VaultRecord } from '../../core/records/vault-record.ts'
import { ownFolder } from '../../hub/index.ts'
import { type PinnedChange, pinnedChanges, type PinnedSettings } from '../../hub/formats/pinned-changes.ts'

export interface SettingsReview {
  readonly changes: readonly PinnedChange[]
  /** Whether these are the first settings to be recorded, and replace no others. */
  readonly isFirst: boolean
}

/** One string, because OpenBao limits the number of strings in a request. */
const APPROVED: VaultRecord<{ readonly json: string; readonly withShares?: string[] | undefined }> = {
  pathOf: (hub) => `${ownFolder(hub)}/pinned`,
  schema: z.object({ json: z.string(), withShares: z.array(z.string()).optional() }),
  empty: { json: '' },
  ifDamaged: () => ({ json: '' }),
}

export async function reviewSettings(session: Session, pinned: PinnedSettings): Promise<SettingsReview> {
  const { content, cas } = await readRecord(APPROVED, session)
  const before = z.record(z.string(), z.string()).safeParse(parseRecord(content.json)).data
  const changes = pinnedChanges(before ?? {}, pinned)
  return { changes, isFirst: cas === 0 && (await readRecord(HEARTBEAT, session)).cas === 0 }
}

/** Returns the hosts to which an invitation has sent unseal shares. */
export async function hostsWithShares(session: Session): Promise<string[]> {
  return (await readRecord(APPROVED, session)).content.withShares ?? []
}

/** `sharesTo` is the host to which this invitation sends unseal shares. */
export function recordApproval(session: Session, pinned: PinnedSettings, sharesTo?: string): Promise<void> {
  const json = JSON.stringify(pinned)
  return changeRecord(APPROVED, session, ({ json: before, withShares = [] }) => {
    if (sharesTo !== undefined && !withShares.includes(sharesTo)) return { json, withShares: [...withShares, sharesTo] }
    return before === json ? undefined : { json, withShares }
  })
}
