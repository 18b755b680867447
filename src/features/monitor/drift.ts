/** Compares Vault with plenum.yaml, for the monitor and `plenum status`. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { declaredEntry, type Entry, expiresAt, isInSync, isLive } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { visibleCopy } from '../../core/entries/team-copies.ts'
import type { Plan } from '../../core/plan/index.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { expiryDate } from '../../core/reconcile/expiry.ts'
import { accessOf } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { byProject, accessDeniedGap } from './authenticated-checks.ts'
import type { Checked } from '../../core/health/metrics.ts'

/** The state of the declared entries, determined from their version metadata without reading any values. */
export interface EntryStates {
  readonly missing: readonly Entry[]
  /** Entries whose latest version was not written by Plenum. */
  readonly changed: readonly Entry[]
  /** Entries that Vault will delete because of `delete_version_after`. */
  readonly expiring: readonly (Entry & { readonly expiresAt: number })[]
  /** Entries that the current token is not allowed to see. */
  readonly hidden: readonly Entry[]
}

export async function readEntryStates({ hub, client, mount, signal }: Session): Promise<EntryStates> {
  const hidden: Entry[] = []
  const read = await mapBounded(hub.entries, client.pace, async (declared) => {
    const stored = await unlessDenied(() => readSecretVersions(client, mount, declared.path, signal))
    if (stored !== 'hidden') return [declaredEntry(declared, stored)]
    const copy = await visibleCopy({ hub, client, signal }, declared)
    if (copy === undefined) hidden.push(declaredEntry(declared, undefined))
    return copy === undefined ? [] : [copy]
  })
  const entries = read.flat()
  // Check only the paths that Plenum writes. This excludes an `external` entry's own path, but includes the copies that
  // share the entry with other teams.
  const own = entries.filter(
    ({ path, declared, stored }) => (declared?.external === false || declared?.path !== path) && isLive(stored),
  )
  return {
    missing: entries.filter(({ stored }) => !isLive(stored)),
    changed: own.filter(({ stored }) => !isInSync(stored)),
    expiring: own.flatMap((entry) => {
      const at = expiresAt(entry.stored)
      return at === undefined ? [] : { ...entry, expiresAt: at }
    }),
    hidden,
  }
}

/** Plans the changes to mounts, policies and roles only. No entry values are needed for this plan. */
export function planSettings(session: Session): Promise<Plan> {
  const access = accessOf(session.hub, session.target)
  return compareWithVault(session, { ...session, access, resolved: [], overwrite: false, partial: true })
}

export async function checkDrift(session: Session): Promise<Checked> {
  const plan = await planSettings(session)
  const { missing, changed, expiring, hidden } = await readEntryStates(session)
  const settings = [...plan.changes, ...plan.drifted, ...plan.blocked].map(({ address }) => ({ note: address }))
  const noted = ({ kind, id, project }: Entry, more = '') => ({ project, note: `${kind}:${id}${more}` })
  const dated = expiring.map((one) => noted(one, ` on ${expiryDate(one.expiresAt)}`))
  return {
    samples: [
      ...byProject('plenum_drift', session.hub, [...settings, ...[...missing, ...changed].map((one) => noted(one))]),
      ...byProject('plenum_entries_expiring', session.hub, dated),
    ],
    gaps: [...plan.hidden, ...hidden.map((one) => noted(one).note)].map(accessDeniedGap),
  }
}
