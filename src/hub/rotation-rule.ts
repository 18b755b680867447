/**
 * Parses an entry's `rotate` key. `rules/rotation.ts` has the checks that involve other keys. Pure.
 *
 * In a service secret or a variable, a key named `rotate` may be ordinary data. It counts as a rotation rule only if it
 * contains `by` or `every`. In a variable, it must also be next to a reference key such as `generate`.
 */
import * as z from 'zod'
import { nearestWord } from '../airflow/index.ts'
import type { Json } from '../base/sensitive/index.ts'
import { durationMs } from '../base/text/index.ts'
import type { DocPath, Findings } from './messages.ts'
import type { RotationRule } from './hub.ts'
import { ROTATION_METHODS, SNOWFLAKE_KEY } from './rotation-methods.ts'

const name = z.string().regex(/^[^\0\n\r]+$/)
const time = z.string().refine((text) => durationMs(text) !== undefined)

const RULE = z.strictObject({
  by: z
    .enum(ROTATION_METHODS)
    .meta({ description: 'How the value is rotated: postgres, mysql, snowflake, generate, command or hand.' }),
  every: time.optional().meta({ description: 'How often to rotate, for example 90d. Default: only on request.' }),
  grace: time.optional().meta({ description: 'The minimum time for which the old value stays valid. Default: 1h.' }),
  field: z
    .union([name, z.array(name).min(1)])
    .optional()
    .meta({
      description:
        "The field to rotate, or with `by: hand` a list of fields. Default: the connection's credential, or the entry's only field.",
    }),
  admin: name.optional().meta({
    description:
      'The service secret, as PROJECT/NAME, with the login that changes the passwords or keys of `users`. A connection ID also works, but tasks can read a connection.',
  }),
  users: z
    .array(name)
    .min(1)
    .max(2)
    .optional()
    .meta({ description: 'A list of one database user, or two users to alternate between.' }),
  command: z.array(name).min(1).optional().meta({ description: 'The program to run and its arguments, as a list.' }),
})

const { $schema: _, ...FOR_EDITORS } = z.toJSONSchema(RULE)

/** The schema of `rotate`. It accepts any value, because `readRotationRule` validates it with better messages. */
export const ROTATE: z.ZodType<Json> = z
  .unknown()
  .meta({ ...FOR_EDITORS, description: 'How `plenum rotate` replaces the value.' }) as z.ZodType<Json>

export function isRotationRule(raw: Json | undefined): boolean {
  return typeof raw === 'object' && raw !== null && ('by' in raw || 'every' in raw)
}

/** Parses and validates a rotation rule. `defaultField` is used if the rule specifies no `field`. */
export function readRotationRule(
  raw: Json,
  defaultField: string,
  path: DocPath,
  findings: Findings,
): RotationRule | undefined {
  const { data, error } = RULE.safeParse(raw)
  for (const issue of error?.issues ?? []) {
    const [key, shape] = Object.entries(RULE.shape).find(([one]) => one === issue.path[0]) ?? []
    const text =
      key === undefined
        ? `rotate must be a mapping with only these keys: ${Object.keys(RULE.shape).join(', ')}`
        : `${key} is missing or invalid`
    const meant =
      issue.code === 'unrecognized_keys' ? nearestWord(issue.keys[0] ?? '', Object.keys(RULE.shape)) : undefined
    const hint =
      meant !== undefined
        ? `did you mean ${meant}?`
        : (shape?.description ?? 'for example  rotate: { every: 90d, by: postgres }')
    findings.error({ path, on: 'key' }, { code: 'hub-rotate', text, hint })
  }
  if (data === undefined) return undefined
  const { by, every, grace = '1h', admin, users = [], command = [] } = data
  const [field = by === 'snowflake' ? SNOWFLAKE_KEY : defaultField] = [data.field].flat()
  const listed = Array.isArray(data.field) && { fields: [...new Set(data.field)] }
  const everyMs = every === undefined ? undefined : durationMs(every)
  return { by, everyMs, graceMs: durationMs(grace) ?? 0, field, ...listed, admin, users, command }
}
