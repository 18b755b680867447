/**
 * Sorts findings in the order in which they should be fixed: by level, then by position in `RULES`, then by location.
 */
import type { DoctorFinding, Level } from './rule.ts'
import { RULES } from './rules/index.ts'

export const LEVELS: readonly Level[] = ['error', 'warning', 'note']

export function sortDoctorFindings(findings: readonly DoctorFinding[]): DoctorFinding[] {
  const ranks = new Map<string, number>(RULES.map(({ code }, index) => [code, index]))
  const rank = ({ code }: DoctorFinding): number => ranks.get(code) ?? ranks.size
  const words = new Intl.Collator('en', { numeric: true })
  return findings.toSorted(
    (a, b) =>
      LEVELS.indexOf(a.severity) - LEVELS.indexOf(b.severity) ||
      rank(a) - rank(b) ||
      words.compare(a.code, b.code) ||
      words.compare(a.where, b.where),
  )
}
