/**
 * What Vault remembers of the rotation of one entry. Pure.
 *
 * The record holds no secret, so that whoever only watches due dates needs no right to one. The values lie apart from it.
 */
import { z } from 'zod'

/** Each stage can be done twice without harm, so a rotation goes on by repeating the one that its record names. */
export const STAGES = ['set', 'test', 'write', 'wait', 'retire'] as const
export type Stage = (typeof STAGES)[number]

export interface Written {
  readonly path: string
  readonly version: number
  /** By Vault's clock, as the audit log is. */
  readonly at: number
}

export interface OpenRotation {
  readonly stage: Stage
  /** When the stage began. */
  readonly since: number
  /** What the rule said at the start. */
  readonly rule: string
  /** The version that holds the old and the new value. */
  readonly values: number
  /** The entry and its copies, once they have the new value. */
  readonly written: readonly Written[]
  /** A later version of the entry that was seen to have the new value still. */
  readonly confirmed?: number | undefined
}

export interface Holder {
  readonly host: string
  readonly pid: number
  readonly run: string
  readonly until: number
}

/** Times are Unix ms. */
export interface RotationRecord {
  readonly format: 1
  /** When Vault got the value of the last rotation that was finished. */
  readonly rotatedAt: number | null
  readonly open: OpenRotation | null
  /** The process that works on it now. */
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

/** What must not change while a rotation is open. Times, the command and the admin may be corrected. */
export function ruleText(
  project: string | undefined,
  { by, field, users }: { readonly by: string; readonly field: string; readonly users: readonly string[] },
): string {
  return JSON.stringify([project, by, field, ...users])
}

const PROVIDERS = ['postgres', 'mysql', 'generate', 'command', 'hand'] as const
const RULE = z.tuple([z.string(), z.enum(PROVIDERS)], z.string())

/** The start of a `ruleText`. */
export function parseRuleText(text: string): { project: string; by: (typeof PROVIDERS)[number] } {
  const [project, by] = RULE.parse(JSON.parse(text))
  return { project, by }
}

/** Undefined for a damaged record, or one of a later format. */
export function parseRecord(data: unknown): RotationRecord | undefined {
  return RECORD.safeParse(data).data
}
