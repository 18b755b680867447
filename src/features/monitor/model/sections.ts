/**
 * Groups the outcomes of checks into the sections of `plenum status`. Pure.
 *
 * Invariant: every check that did not run keeps a section from being `ok`.
 */
import type { CheckName, Outcomes } from '../../../core/health/checks.ts'
import { isPassedProbe } from '../../../core/health/last-probe.ts'
import { spanText } from '../../../base/text/span.ts'
import { denied, type Finding } from '../../../core/health/outcome.ts'
import { section, type SectionName, SECTIONS, type StatusSection } from '../../../hub/formats/status-format.ts'

/** The check with the section's own name supplies the summary. */
export const CHECKS_OF: Readonly<Record<SectionName, readonly CheckName[]>> = {
  server: ['server', 'members'],
  login: ['login'],
  entries: ['entries', 'values', 'dag-ids'],
  drift: ['unfinished', 'revocations', 'drift', 'revoked-values'],
  credentials: ['credentials', 'exposures', 'role-files', 'role-secret-id', 'managed-settings', 'service-env', 'disks'],
  rotations: ['rotations', 'rotation-admins'],
  backup: ['backup', 'key-shares'],
  maintenance: ['maintenance'],
  airflow: ['airflow', 'airflow-address', 'chart-values', 'container-state', 'masking', 'backend'],
}

const isUnchecked = ({ state }: Finding): boolean => state === 'not-checked'

function placeOf(finding: Finding, name: SectionName, outcomes: Outcomes): SectionName {
  if (finding.section !== undefined) return finding.section
  if (name !== 'drift' || !isUnchecked(finding)) return name
  // Pipelines wait for drift to be `ok`. They compare everything, but may not read everything about revocations.
  return outcomes.get('drift')?.findings.some(isUnchecked) === false ? 'credentials' : name
}

export function sectionsOf(outcomes: Outcomes, now: number): StatusSection[] {
  const placed = SECTIONS.flatMap((name) =>
    CHECKS_OF[name]
      .flatMap((check) => outcomes.get(check)?.findings ?? [])
      .map((one) => ({ ...one, message: datedMessage(one, now), place: placeOf(one, name, outcomes) })),
  )
  return SECTIONS.filter((name) => name !== 'maintenance' || outcomes.has(name)).map((name) => {
    const own = placed.filter(({ place }) => place === name)
    const passed = own.find(isPassedProbe)
    // Checks that share a request fail with the same message.
    const distinct = new Map(own.filter((one) => one !== passed).map((one) => [one.message, one]))
    const findings = withDenialsJoined([...distinct.values()]).map(({ state, message, hint }) => ({
      state,
      message,
      hint,
    }))
    return section(name, passed?.message ?? outcomes.get(name)?.summary ?? null, findings)
  })
}

function withDenialsJoined(findings: readonly Finding[]): readonly Finding[] {
  const parts = findings.flatMap(({ deniedPart }) => deniedPart ?? [])
  if (parts.length < 2) return findings
  return [denied(parts.join('; ')), ...findings.filter(({ deniedPart }) => deniedPart === undefined)]
}

export function datedMessage({ message, checkedAt }: Pick<Finding, 'message' | 'checkedAt'>, now: number): string {
  return checkedAt === undefined ? message : `${message} (${spanText((now - Date.parse(checkedAt)) / 1000)} ago)`
}
