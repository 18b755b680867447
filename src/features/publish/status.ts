/**
 * Some sections of `plenum status` require the `operator` role. This module saves their results to Vault, so that a
 * company-wide web UI can show them.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Session } from '../../core/entries/find.ts'
import { mayPublish, REFRESH_MS } from '../../core/entry-index/index.ts'
import { createContext } from '../../core/health/context.ts'
import { publishedSection } from '../../core/health/last-probe.ts'
import { declarationsDigest } from '../../core/schedule/declarations.ts'
import { changePublished } from '../../core/health/published.ts'
import { WHOLE_HUB } from '../../hub/formats/entry-index.ts'
import { type DatedSection, type StatusSection } from '../../hub/formats/status-format.ts'
import type { Survey } from '../../core/entries/inventory.ts'
import { readHubSections } from '../monitor/index.ts'
import { withSelection } from '../../base/system/selection.ts'

/** `survey` saves reading the entries again. @throws {VaultError} */
export function publishStatus(session: Session, survey: Survey | undefined): Promise<void> {
  return withSelection({ environment: session.environment }, () => publishSections(session, survey))
}

async function publishSections(session: Session, survey: Survey | undefined): Promise<void> {
  if ((await mayPublish(session, [WHOLE_HUB])).length === 0) return
  const at = Date.now()
  const checked = await readHubSections(session, survey)
  await changePublished(session, async ({ sections: stored, probes, maintenance: before }) => {
    const airflow = await publishedSection(createContext(session, { survey }), probes)
    const sections = [...mergeStatus(stored, checked, at), ...airflow]
    const maintenance = declarationsDigest(session)
    return isDeepStrictEqual(sections, stored) && maintenance === before ? undefined : { sections, maintenance }
  })
}

/** Merges the new results into the stored sections. */
function mergeStatus(stored: readonly DatedSection[], checked: readonly StatusSection[], at: number): DatedSection[] {
  return checked.map((now) => {
    const before = stored.find(({ name }) => name === now.name)
    return before !== undefined && (knowsLess(now, before) || isCurrent(before, now, at)) ? before : { ...now, at }
  })
}

/**
 * Whether a section of `plenum status` was checked in an earlier run but skipped in this run, for example for lack of
 * permissions. A section that reports a problem does not count as skipped.
 */
function knowsLess(now: StatusSection, before: StatusSection): boolean {
  return now.state === 'not-checked' && before.state !== 'not-checked'
}

function isCurrent(before: DatedSection, now: StatusSection, at: number): boolean {
  // Ignore durations such as "5 minutes ago" in the comparison, because they change as time passes.
  const text = ({ summary, findings }: StatusSection): string =>
    JSON.stringify([summary, findings]).replaceAll(/less than a minute|\d+ (?:minute|hour|day)s?/g, '')
  return Math.abs(at - before.at) < REFRESH_MS && text(before) === text(now)
}
