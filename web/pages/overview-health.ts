/**
 * Sums up what the server said about each environment. Pure.
 *
 * Invariant: the headline is green only if every section of every environment passed.
 */
import type { Status } from '../../src/features/ui/routes/checks.ts'
import type { StatusSection } from '../../src/hub/formats/status-format.ts'
import { listText } from '../format.ts'
interface Health {
  /** The environments with a problem, and those that could not be loaded. */
  readonly needing: readonly string[]
  readonly failed: readonly string[]
  readonly isChecking: boolean
  readonly hasNeeds: boolean
  readonly sections: readonly StatusSection[]
  /** True if anything other than a section was left out. */
  readonly isPartial: boolean
}

export function hasProblems(status: Status | undefined): boolean {
  return status?.sections.some(({ state }) => state === 'problem') === true
}

export function headlineOf(health: Health): readonly [tone: 'warn' | 'quiet' | 'good', text: string] {
  const { needing, failed, sections } = health
  if (needing.length > 0) return ['warn', `Needs attention in ${listText(needing)}`]
  if (failed.length > 0) return ['warn', `Could not check ${listText(failed)}`]
  if (health.isChecking) return ['quiet', 'Checking…']
  if (health.hasNeeds) return ['quiet', 'DAGs use ids that are not in Vault']
  const unchecked = sections.filter(({ state }) => state === 'not-checked')
  if (unchecked.some(({ name }) => name === 'airflow'))
    return ['quiet', 'Not checked in Airflow, and no other problems seen']
  return unchecked.length > 0 || health.isPartial
    ? ['quiet', 'Not everything was checked, and no problems seen']
    : ['good', 'No problems found']
}
