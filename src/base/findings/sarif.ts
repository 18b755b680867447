/**
 * Formats findings as a SARIF 2.1.0 log for code scanning services and editors. Each code becomes a rule, with its
 * explanation from the catalogue. Pure.
 */
import { explain } from './catalogue.ts'
import type { Finding } from './finding.ts'

/**
 * A finding to include in the SARIF log. Unlike `Finding`, this type also allows notes and other tools' error codes.
 * `plenum doctor` reports both.
 */
type Result = Pick<Finding, 'text' | 'hint' | 'at'> & {
  readonly code: string
  readonly severity: Finding['severity'] | 'note'
}

/** Builds the SARIF log. `version` is Plenum's version. `uriOf` converts a file path to the URI to use in the log. */
export function sarifLog(findings: readonly Result[], version: string, uriOf: (file: string) => string): object {
  const rules = [...new Set(findings.map(({ code }) => code))].map(ruleOf)
  const results = findings.map(({ code, severity, text, hint, at }) => {
    const physicalLocation = at && {
      artifactLocation: { uri: uriOf(at.file) },
      region: { startLine: at.line, startColumn: at.column },
    }
    return {
      ruleId: code,
      level: severity,
      message: { text: hint === undefined ? text : `${text}\n${hint}` },
      locations: physicalLocation === undefined ? [] : [{ physicalLocation }],
    }
  })
  return {
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    version: '2.1.0',
    runs: [{ tool: { driver: { name: 'plenum', version, rules } }, columnKind: 'utf16CodeUnits', results }],
  }
}

function ruleOf(id: string): object {
  const explanation = explain(id)
  if (explanation === undefined) return { id }
  const { happened, fix } = explanation
  return { id, shortDescription: { text: happened }, help: { text: fix, markdown: fix } }
}
