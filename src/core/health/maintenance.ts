/** Checks the maintenance service by its heartbeat in Vault. */
import {
  type Heartbeat,
  heartbeatPath,
  maintenanceSection,
  parseHeartbeat,
  redeployHint,
  UNSEEN,
} from '../../hub/formats/heartbeat-format.ts'
import { sentCopyPath } from '../../hub/access/record-rules.ts'
import { readSecret } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { readRecord, type VaultRecord } from '../records/vault-record.ts'
import { declarationsDigest, outdatedFolder } from '../schedule/declarations.ts'
import type { CheckContext } from './context.ts'
import { sample } from './metrics.ts'
import { type Outcome, problem } from './outcome.ts'
import { readPublished } from './published.ts'
import { type DatedSection, parseStatus } from '../../hub/formats/status-format.ts'
import type { Session } from '../entries/find.ts'
import { hasCheckout } from '../runtime/visitor.ts'

const UNMONITORED = "Airflow's logins (not monitored)"

/** A damaged record counts as absent, because the next heartbeat replaces it. */
export const HEARTBEAT: VaultRecord<Heartbeat | undefined> = {
  pathOf: ({ name }) => heartbeatPath(name),
  schema: { safeParse: (stored) => ({ data: parseHeartbeat(stored) }) },
  empty: undefined,
  ifDamaged: () => undefined,
}

/** Returns the newest published result of each section, from an apply or from the service. @throws {VaultError} */
export async function readPublishedSections(session: Session): Promise<DatedSection[]> {
  const { sections, maintenance } = await readPublished(session)
  const ofService = maintenance === undefined ? [] : parseStatus((await readRecord(HEARTBEAT, session)).content?.status)
  const all = [...sections, ...ofService].sort((a, b) => a.at - b.at)
  return [...new Map(all.map((one) => [one.name, one])).values()]
}

export async function checkMaintenance({ session, ...context }: CheckContext): Promise<Outcome> {
  const isCheckoutBehind = context.isCheckoutBehind === true || !hasCheckout(session)
  const [{ content }, published] = await Promise.all([readRecord(HEARTBEAT, session), readPublished(session)])
  const isBehind = content !== undefined && content.declarations !== (published.maintenance ?? content.declarations)
  const { client, hub, signal } = session
  const sent =
    isBehind && (await unlessDenied(() => readSecret(client, hub.vault.mount, sentCopyPath(hub), { signal })))
  const expected = {
    applied: published.maintenance,
    sentAt: typeof sent === 'object' && sent.kind === 'found' ? sent.createdAt : undefined,
    checkout: isCheckoutBehind ? undefined : declarationsDigest(session),
  }
  const { summary, findings: ofService } = maintenanceSection(content, expected, Date.now())
  const folder = isCheckoutBehind ? undefined : outdatedFolder(session)
  const findings = [...(folder === undefined ? [] : [problem(folder, redeployHint())]), ...ofService]
  const problems = findings.flatMap(({ state, message }) => (state === 'problem' ? message : []))
  return {
    summary: summary ?? undefined,
    findings: findings.map((one) => (one.message === UNSEEN ? { ...one, isRoutine: true, gap: UNMONITORED } : one)),
    samples: [sample('plenum_maintenance_problems', problems.length, {}, problems)],
  }
}
