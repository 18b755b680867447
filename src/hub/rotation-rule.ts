/**
 * Reads the key `rotate` of an entry. Pure. `rules/rotation.ts` checks what concerns more than the key itself.
 *
 * A secret may have a field of that name, and a variable may be any mapping. So there it is a rule only if it has `by` or
 * `every`, and in a variable only beside a reference.
 */
import { z } from 'zod'
import { nearestWord } from '../airflow/index.ts'
import type { Json } from '../base/sensitive/index.ts'
import { durationMs } from '../base/text/index.ts'
import type { DocPath, Findings } from './messages.ts'
import type { RotationRule } from './hub.ts'

const name = z.string().regex(/^[^\0\n\r]+$/)
const time = z.string().refine((text) => durationMs(text) !== undefined)

const RULE = z.strictObject({
  by: z
    .enum(['postgres', 'mysql', 'generate', 'command', 'hand'])
    .meta({ description: 'Who changes the value: postgres, mysql, generate, command or hand.' }),
  every: time.optional().meta({ description: 'When it is due, such as 90d. Left out: never.' }),
  grace: time.optional().meta({ description: 'How long the old value stays valid at least; 1h when left out.' }),
  field: name.optional().meta({ description: 'The field that changes. Left out: the password, or the only field.' }),
  admin: name.optional().meta({ description: 'The id of the connection that may change the passwords of users.' }),
  users: z.array(name).min(1).max(2).optional().meta({ description: 'A list of one user, or two that take turns.' }),
  command: z.array(name).min(1).optional().meta({ description: 'A list of the program and its arguments.' }),
})

const { $schema: _, ...FOR_EDITORS } = z.toJSONSchema(RULE)

/** Lets everything through, because `readRotationRule` has the better words. */
export const ROTATE: z.ZodType<Json> = z
  .unknown()
  .meta({ ...FOR_EDITORS, description: 'How `plenum rotate` replaces the value.' }) as z.ZodType<Json>

export function isRotationRule(raw: Json | undefined): boolean {
  return typeof raw === 'object' && raw !== null && ('by' in raw || 'every' in raw)
}

/** `defaultField` counts where the rule names none. */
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
      key === undefined ? `rotate can only have ${Object.keys(RULE.shape).join(', ')}` : `${key} is missing or wrong`
    const meant =
      issue.code === 'unrecognized_keys' ? nearestWord(issue.keys[0] ?? '', Object.keys(RULE.shape)) : undefined
    const hint =
      meant !== undefined
        ? `did you mean ${meant}?`
        : (shape?.description ?? 'for example  rotate: { every: 90d, by: postgres }')
    findings.error({ path, on: 'key' }, { code: 'hub-rotate', text, hint })
  }
  if (data === undefined) return undefined
  const { by, every, grace = '1h', field = defaultField, admin, users = [], command = [] } = data
  const everyMs = every === undefined ? undefined : durationMs(every)
  return { by, everyMs, graceMs: durationMs(grace) ?? 0, field, admin, users, command }
}
