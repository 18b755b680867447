/**
 * Decides which results of `plenum sync` are reported, so that its output does not repeat the same trouble in every
 * pass. Each change is reported, and each trouble when it begins or becomes another one.
 */
import type { Finding } from '../../../sources/read/found.ts'
import { isChange, type Outcome } from './outcome.ts'

export class ReportFilter {
  /** The trouble that was last reported of each object, as text. */
  readonly #standing = new Map<string, string>()
  #findings: ReadonlySet<string> = new Set()

  /** Whether to report this outcome of an object. */
  isNews(address: string, outcome: Outcome): boolean {
    const isQuiet = outcome.kind === 'in-step' || outcome.kind === 'nothing' || outcome.kind === 'raced'
    if (isQuiet || isChange(outcome)) {
      this.#standing.delete(address)
      return !isQuiet
    }
    const text = JSON.stringify(outcome)
    if (this.#standing.get(address) === text) return false
    this.#standing.set(address, text)
    return true
  }

  /** The findings that were not there the last time. */
  newFindings(findings: readonly Finding[]): readonly Finding[] {
    const before = this.#findings
    this.#findings = new Set(findings.map(nameOf))
    return findings.filter((finding) => !before.has(nameOf(finding)))
  }
}

function nameOf({ code, where, id, text }: Finding): string {
  return JSON.stringify([code, where, id, text])
}
