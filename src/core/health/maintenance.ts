/** Checks the maintenance service by its heartbeat in Vault. */
import { createHash } from 'node:crypto'
import { type Heartbeat, heartbeatPath, maintenanceSection, parseHeartbeat } from '../../hub/heartbeat-format.ts'
import { accessOf } from '../../hub/index.ts'
import { readRecord, type VaultRecord } from '../records/vault-record.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { CheckContext } from './context.ts'
import { sample } from './metrics.ts'
import type { Outcome } from './outcome.ts'
import { readPublished } from './published.ts'

/** A damaged record counts as absent, because the next heartbeat replaces it. */
export const HEARTBEAT: VaultRecord<Heartbeat | undefined> = {
  pathOf: ({ name }) => heartbeatPath(name),
  schema: { safeParse: (stored) => ({ data: parseHeartbeat(stored) }) },
  empty: undefined,
  ifDamaged: () => undefined,
}

/**
 * Returns a digest of what the service needs from plenum.yaml, or undefined if the environment has no service. Values and
 * comments do not count, nor does anything that differs between machines or releases.
 */
export function declarationsDigest({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): string | undefined {
  if (target.maintenance === undefined) return undefined
  const entries = hub.entries.map(({ path, copies = [], rotate: rule }) =>
    JSON.stringify([
      path,
      copies,
      rule && [rule.by, rule.everyMs, rule.graceMs, rule.field, rule.admin, rule.users, rule.command],
    ]),
  )
  const addresses = target.kind === 'remote' ? [target.address, ...target.otherAddresses] : []
  const roles = accessOf(hub, target).roles.map(({ name }) => name)
  const { backup, interval, listen, skip, sync, ...rest } = target.maintenance
  const settings = [
    [interval, listen, skip, sync, rest.audit_logs, rest.rotate_every, rest.retire_after],
    backup && [backup.to, backup.recipients, backup.every, backup.keep, backup.test_every],
  ]
  return createHash('sha256')
    .update(JSON.stringify([entries.toSorted(), roles.toSorted(), addresses, settings]))
    .digest('hex')
}

export async function checkMaintenance({ session }: CheckContext): Promise<Outcome> {
  const [{ content }, published] = await Promise.all([readRecord(HEARTBEAT, session), readPublished(session)])
  const expected = { applied: published.maintenance, checkout: declarationsDigest(session) }
  const { summary, findings } = maintenanceSection(content, expected, Date.now())
  const problems = findings.flatMap(({ state, message }) => (state === 'problem' ? message : []))
  return {
    summary: summary ?? undefined,
    findings,
    samples: [sample('plenum_maintenance_problems', problems.length, {}, problems)],
  }
}
