/**
 * Some sections of `plenum status` require the `operator` role. This module saves their results to Vault, so that a
 * company-wide web UI can show them.
 */
import { sensitive } from '../../base/sensitive/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { mayPublish, REFRESH_MS } from '../../core/entry-index/index.ts'
import { WHOLE_HUB } from '../../hub/entry-index.ts'
import { type DatedSection, parseStatus, type StatusSection, statusPath, statusText } from '../../hub/status-format.ts'
import { readSecret, VaultError, writeSecret } from '../../vault/index.ts'

/** @throws {VaultError} */
export async function publishStatus(session: Session): Promise<void> {
  const { client, mount, hub, environment, signal } = session
  if ((await mayPublish(session, [WHOLE_HUB])).length === 0) return
  const path = statusPath(hub.name)
  const there = await readSecret(client, mount, path, { signal })
  const stored = parseStatus(there.kind === 'found' ? there.data.reveal()['json'] : undefined)
  const { readHubSections, withEnvironment } = await import('../monitor/index.ts')
  const at = Date.now()
  const checked = withEnvironment(await readHubSections(session), environment)
  const sections = mergeStatus(stored, checked, at)
  if (sections === undefined) return
  const data = sensitive({ json: statusText(sections) })
  try {
    await writeSecret(client, mount, path, data, there.kind === 'absent' ? 0 : there.version, signal)
  } catch (error) {
    // Ignore a check-and-set conflict, which means that another apply has just published the status.
    if (!(error instanceof VaultError) || error.code !== 'vault-cas-mismatch') throw error
  }
}

/** Merges the new results into the stored sections. Returns undefined if there is nothing new to write. */
function mergeStatus(
  stored: readonly DatedSection[],
  checked: readonly StatusSection[],
  at: number,
): DatedSection[] | undefined {
  const merged = checked.map((now) => {
    const before = stored.find(({ name }) => name === now.name)
    return before !== undefined && (knowsLess(now, before) || isCurrent(before, now, at)) ? before : { ...now, at }
  })
  return merged.every((one) => stored.includes(one)) ? undefined : merged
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
