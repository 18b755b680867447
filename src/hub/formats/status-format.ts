/**
 * The format in which `plenum apply` publishes sections of the `plenum status` report for the web UI. The sections are
 * stored in Vault as `{ "json": "…" }`, next to the projects' catalogs. Pure.
 *
 * Invariant: a section with findings is never `ok`, even if the stored JSON says that it is.
 */
import { fieldsIn, parseRecord } from '../../base/json/record.ts'
import { catalogFolder } from './catalog-format.ts'
import { WHOLE_HUB } from './entry-index.ts'

export const SECTIONS = [
  'server',
  'login',
  'entries',
  'drift',
  'credentials',
  'rotations',
  'backup',
  'maintenance',
  'airflow',
] as const
export type SectionName = (typeof SECTIONS)[number]

/** The states that a finding can have, most serious first. A `note` needs no action. */
const STATES = ['problem', 'not-checked', 'note'] as const

export interface StatusFinding {
  readonly state: (typeof STATES)[number]
  readonly message: string
  /** How to fix the finding, including the command to run. */
  readonly hint: string | null
}

export interface StatusSection {
  readonly name: SectionName
  readonly state: StatusFinding['state'] | 'ok'
  /** Describes the checks that passed. */
  readonly summary: string | null
  readonly findings: readonly StatusFinding[]
}

export interface DatedSection extends StatusSection {
  /** When the section was checked, in Unix ms. */
  readonly at: number
}

export function section(
  name: SectionName,
  summary: string | null,
  found: readonly StatusFinding[] = [],
): StatusSection {
  const findings = STATES.flatMap((state) => found.filter((one) => one.state === state))
  return { name, state: findings[0]?.state ?? 'ok', summary, findings }
}

/** Returns the Vault path of the published status report, relative to the mount. */
export function statusPath(hub: string): string {
  return `${catalogFolder(hub)}/${WHOLE_HUB}/status`
}

const FORMAT = 1

/** After this time, a probe that passed no longer counts. */
export const MAX_PROBE_AGE_MS: number = 36 * 3_600_000

/** `maintenance` is the digest that the maintenance service's plenum.yaml must have. */
export function statusText(
  sections: readonly DatedSection[],
  probes?: readonly object[],
  maintenance?: string,
): string {
  return JSON.stringify({ format: FORMAT, sections, probes, maintenance })
}

export function parseMaintenanceDigest(json: unknown): string | undefined {
  const digest = typeof json === 'string' ? parseRecord(json)?.['maintenance'] : undefined
  return typeof digest === 'string' ? digest : undefined
}

/** Parses a stored status record and skips malformed sections. Returns an empty list if the format is unknown. */
export function parseStatus(json: unknown): DatedSection[] {
  const { format, sections } = (typeof json === 'string' ? parseRecord(json) : undefined) ?? {}
  if (format !== FORMAT || !Array.isArray(sections)) return []
  return SECTIONS.flatMap((name) => {
    const { summary, findings, at } = sections.map(fieldsIn).find((one) => one['name'] === name) ?? {}
    const isValid = isTextOrNull(summary) && Array.isArray(findings) && findings.every(isFinding) && isTime(at)
    return isValid ? { ...section(name, summary, findings), at } : []
  })
}

function isTextOrNull(value: unknown): value is string | null {
  return value === null || typeof value === 'string'
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && !Number.isNaN(new Date(value).getTime())
}

function isFinding(value: unknown): value is StatusFinding {
  const { state, message, hint } = fieldsIn(value)
  return STATES.some((one) => one === state) && typeof message === 'string' && isTextOrNull(hint)
}
