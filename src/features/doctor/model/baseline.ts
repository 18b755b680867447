/**
 * A baseline lists known findings, so that only new findings fail the run. It identifies a finding by code, file and
 * id. It does not use line numbers, because they change with every edit. Each baseline entry covers one finding.
 */
import * as z from 'zod'
import type { DoctorFinding } from './rule.ts'
import { listOf, parseStoredJson } from '../../../base/json/stored.ts'

interface BaselineEntry {
  readonly code: string
  readonly file: string
  readonly id: string
}

const BASELINE = z.object({
  version: z.literal(1),
  findings: listOf(z.object({ code: z.string(), file: z.string(), id: z.string() })),
})

const baselineEntryOf = ({ code, at, where, id = '' }: DoctorFinding): BaselineEntry => ({
  code,
  file: at?.file ?? where,
  id,
})
const keyOf = ({ file, code, id }: BaselineEntry): string => JSON.stringify({ file, code, id })

/**
 * Serializes findings as a baseline file. Omits findings that say a check failed to run. Otherwise the baseline would
 * hide every later failure of that check.
 */
export function baselineText(findings: readonly DoctorFinding[]): string {
  const lines = findings
    .filter(({ code }) => code !== 'doctor-not-asked')
    .map((found) => `\n    ${keyOf(baselineEntryOf(found))}`)
  return `{\n  "version": 1,\n  "findings": [${lines.sort().join(',')}\n  ]\n}\n`
}

/** Returns the findings that are not in `baseline`, or undefined if `baseline` is not a valid baseline file. */
export function withoutKnown(findings: readonly DoctorFinding[], baseline: string): DoctorFinding[] | undefined {
  const known = BASELINE.safeParse(parseStoredJson(baseline)).data?.findings
  if (known === undefined) return undefined
  const left = new Map<string, number>()
  for (const found of findings) left.set(keyOf(baselineEntryOf(found)), 0)
  for (const one of known) {
    const key = keyOf(one)
    const count = left.get(key)
    if (count !== undefined) left.set(key, count + 1)
  }
  return findings.filter((found) => {
    const key = keyOf(baselineEntryOf(found))
    const count = left.get(key) ?? 0
    left.set(key, count - 1)
    return count <= 0
  })
}
