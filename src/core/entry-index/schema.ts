/**
 * Validates one part of a project's entry index after it is read from Vault. The data is untrusted, because a team's
 * pipeline may have written it. Unknown keys are dropped. Pure.
 */
import * as z from 'zod'
import { parseRecord } from '../../base/json/record.ts'
import { checkedSummary } from '../../hub/connection-summary.ts'
import type { EntryIndex } from '../../hub/formats/entry-index.ts'
import { ROTATION_METHODS } from '../../hub/rotation-methods.ts'
import { MAX_PARTS } from '../apply/applied-catalog.ts'

/** A non-negative integer that is small enough to be a valid `Date`. */
const whole = z.int().min(0).max(8e15)
const text = z.string().max(4096)

const VERSION = z.object({
  version: whole,
  at: whole,
  state: z.enum(['there', 'deleted', 'destroyed']),
  expiresAt: whole.optional(),
  by: text.optional(),
  record: z.record(z.string(), z.unknown()).optional(),
  isMarked: z.boolean(),
  connection: z.record(z.string(), z.unknown()).transform(checkedSummary).optional(),
  loss: text.nullish(),
})

const ROTATION = z.object({
  by: z.enum(ROTATION_METHODS),
  field: text,
  everyMs: whole.optional(),
  state: z
    .object({
      checkedAt: whole,
      rotatedAt: whole.nullable(),
      dueAt: whole.nullable(),
      stage: text.nullable(),
      isStopped: z.boolean(),
      login: z.enum(['works', 'expiring', 'stale', 'untested']).nullable(),
    })
    .optional(),
})

const USES = z.array(z.object({ file: text, line: whole, dags: z.array(text), isPossible: z.literal(true).optional() }))
const COMPUTED = z.object({ count: whole, uses: USES }).optional()

const TOTALS = z.object({ uses: whole, dags: whole, possibleDags: whole }).optional()

const ENTRY = z.object({
  kind: z.enum(['connection', 'variable', 'secret']),
  id: text,
  path: text,
  newest: VERSION.optional(),
  staleCopies: z.array(text).optional(),
  rotation: ROTATION.optional(),
  uses: USES.optional(),
  useTotals: TOTALS,
  isNeeded: z.literal(true).optional(),
  envUses: z.array(z.object({ name: text, uses: USES.optional(), useTotals: TOTALS })).optional(),
})

const PART = z.object({
  format: z.literal(1),
  project: text.nullable(),
  owner: text.nullable(),
  at: whole,
  changesSeen: whole,
  usesAt: whole.nullable(),
  unreadFiles: whole.optional(),
  computed: z.object({ connection: COMPUTED, variable: COMPUTED }).optional(),
  missing: z
    .object({ count: whole, ids: z.array(ENTRY.pick({ kind: true, id: true, uses: true, useTotals: true })) })
    .optional(),
  parts: z.int().min(1).max(MAX_PARTS),
  entries: z.array(ENTRY),
  copies: z.array(text),
  shared: z
    .array(ENTRY.pick({ kind: true, id: true, path: true, newest: true }).extend({ sharedBy: text, checkedAt: whole }))
    .optional(),
})

/** Parses one part of an index. Returns undefined if it is invalid or has a newer format. */
export function parsePart(json: string): EntryIndex | undefined {
  return PART.safeParse(parseRecord(json)).data as EntryIndex | undefined
}
