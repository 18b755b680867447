/**
 * The rotation record that Vault stores for each entry. Pure.
 *
 * The record contains no secrets, so due dates can be monitored without access to secrets. The old and new values are
 * stored separately.
 */
import * as z from 'zod'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { RotationRule } from '../../hub/index.ts'
import { ROTATION_METHODS } from '../../hub/rotation-methods.ts'
import type { Changes } from '../entries/content.ts'

export interface Credential {
  /** The database user name. Empty if the value is not a database password. */
  readonly login: string
  /** The value of the rule's field. */
  readonly value: Sensitive<string>
  /** The fields that change with it, such as a key's passphrase. */
  readonly others?: Changes
}

export interface Change {
  readonly old: Credential
  readonly next: Credential
}

/**
 * The stages of a rotation. Each stage is idempotent, so an interrupted rotation resumes by repeating its last saved
 * stage.
 */
export const STAGES = ['set', 'test', 'write', 'wait', 'retire'] as const
export type Stage = (typeof STAGES)[number]

export interface Written {
  readonly path: string
  readonly version: number
  /** When the version was written, by Vault's clock, which the audit log also uses. */
  readonly at: number
}

export interface OpenRotation {
  readonly stage: Stage
  /** When the stage began. */
  readonly since: number
  /** The rotation rule at the time the rotation started, as returned by `ruleText`. */
  readonly rule: string
  /** The KV version that holds this rotation's old and new credentials, in a separate Vault secret named `values`. */
  readonly values: number
  /**
   * The versions that the rotation wrote to the entry and to the copies shared with other teams. Empty until the new
   * value is in Vault.
   */
  readonly written: readonly Written[]
  /**
   * The entry's latest version that is known to contain the new value. Set only if someone edited the entry during the
   * rotation.
   */
  readonly confirmed?: number | undefined
}

export interface Holder {
  readonly host: string
  readonly pid: number
  readonly run: string
  readonly until: number
}

/** The rotation state of one entry. Times are in Unix ms. */
export interface RotationRecord {
  readonly format: 1
  /** When the last completed rotation wrote its value to Vault. */
  readonly rotatedAt: number | null
  readonly open: OpenRotation | null
  /** The process that is currently working on the rotation. */
  readonly holder: Holder | null
}

export const NEVER_ROTATED: RotationRecord = { format: 1, rotatedAt: null, open: null, holder: null }

const written = z.array(z.object({ path: z.string(), version: z.int(), at: z.number() }))
const RECORD = z.object({
  format: z.literal(1),
  rotatedAt: z.number().nullable(),
  open: z
    .object({
      stage: z.enum(STAGES),
      since: z.number(),
      rule: z.string(),
      values: z.int(),
      written,
      confirmed: z.int().optional(),
    })
    .nullable(),
  holder: z.object({ host: z.string(), pid: z.int(), run: z.string(), until: z.number() }).nullable(),
})

/**
 * Serializes the parts of a rotation rule that must stay the same during a rotation. Omits the durations, the command
 * and the admin connection, which are allowed to change.
 */
export function ruleText(
  project: string | undefined,
  { by, field, users }: { readonly by: string; readonly field: string; readonly users: readonly string[] },
): string {
  return JSON.stringify([project, by, field, ...users])
}

const RULE = z.tuple([z.string(), z.enum(ROTATION_METHODS)], z.string())

/** Extracts the project and the rotation method (`by`) from a `ruleText` string. */
export function parseRuleText(text: string): { project: string; by: RotationRule['by'] } {
  const [project, by] = RULE.parse(JSON.parse(text))
  return { project, by }
}

/** Parses a rotation record. Returns undefined if it is damaged or has a newer format. */
export function parseRecord(data: unknown): RotationRecord | undefined {
  return RECORD.safeParse(data).data
}
