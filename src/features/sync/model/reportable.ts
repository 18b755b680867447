/**
 * Decides which results of `plenum sync` are reported, so that the same problem is not repeated in every sync cycle.
 * Every change is reported, but a problem is reported only when it first appears or changes.
 */
import type { Finding } from '../../../sources/read/found.ts'
import { isChange, type Outcome } from './outcome.ts'

export class ReportFilter {
  /** The last reported problem of each entry, as JSON. */
  readonly #lastReported = new Map<string, string>()
  #findings: ReadonlySet<string> = new Set()

  /** Returns whether this outcome should be reported. */
  isNews(address: string, outcome: Outcome): boolean {
    const isQuiet = outcome.kind === 'in-step' || outcome.kind === 'nothing' || outcome.kind === 'raced'
    if (isQuiet || isChange(outcome)) {
      this.#lastReported.delete(address)
      return !isQuiet
    }
    const text = JSON.stringify(outcome)
    if (this.#lastReported.get(address) === text) return false
    this.#lastReported.set(address, text)
    return true
  }

  /** Returns the findings that were not present in the previous call. */
  newFindings(findings: readonly Finding[]): readonly Finding[] {
    const before = this.#findings
    this.#findings = new Set(findings.map(nameOf))
    return findings.filter((finding) => !before.has(nameOf(finding)))
  }
}

function nameOf({ code, where, id, text }: Finding): string {
  return JSON.stringify([code, where, id, text])
}
