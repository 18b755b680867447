/** Parses a connection's `test` key. Pure. */
import * as z from 'zod'
import { nearestWord } from '../airflow/index.ts'
import type { Json } from '../base/sensitive/index.ts'
import type { DeclaredTest } from './hub.ts'
import type { DocPath, Findings } from './messages.ts'

const NAME = String.raw`[A-Za-z_]\w*`

const KEYS = z.strictObject({
  // The leading slash ends the host part of the URL, so the path cannot name another server.
  path: z
    .string()
    .regex(/^\/(?!\/)[!"$-[\]-~]*$/)
    .optional()
    .meta({
      description: "For type http: a path on the connection's host that requires a login, such as /v1/account.",
    }),
  call: z
    .string()
    .regex(new RegExp(String.raw`^${NAME}(?:\.${NAME})*:${NAME}(?:\.${NAME})?$`))
    .optional()
    .meta({ description: "A hook's method as module:Class.method, or module:function. It gets the connection's ID." }),
  send: z
    .array(z.string().regex(/^(?:password|extra\..+)$/))
    .optional()
    .meta({ description: 'A list of signing secrets that the server expects to receive, such as [extra.api_secret].' }),
})

const { $schema: _, ...FOR_EDITORS } = z.toJSONSchema(KEYS)

/** The schema of `test`. It accepts any value, because `readDeclaredTest` validates it with better messages. */
export const TEST: z.ZodType<Json> = z
  .unknown()
  .meta({ ...FOR_EDITORS, description: 'How `plenum test` tests the connection.' }) as z.ZodType<Json>

const EXAMPLE = 'for example  test: { path: /v1/account }  or  test: { call: "trading.hooks:BinanceHook.account" }'

/** `type` is undefined if only Vault knows it. */
export function readDeclaredTest(
  raw: Json,
  type: string | undefined,
  path: DocPath,
  findings: Findings,
): DeclaredTest | undefined {
  const refuse = (text: string, hint = EXAMPLE): undefined => {
    findings.error({ path, on: 'key' }, { code: 'hub-type', text, hint })
    return undefined
  }
  const { data, error } = KEYS.safeParse(raw)
  if (data === undefined) {
    const [issue] = error.issues
    const [key, shape] = Object.entries(KEYS.shape).find(([one]) => one === issue?.path[0]) ?? []
    if (key !== undefined) return refuse(`test.${key} is invalid`, shape?.description)
    const keys = Object.keys(KEYS.shape)
    const meant = issue?.code === 'unrecognized_keys' ? nearestWord(issue.keys[0] ?? '', keys) : undefined
    return refuse(`test must be a mapping with only these keys: ${keys.join(', ')}`, meant && `did you mean ${meant}?`)
  }
  if (data.path !== undefined && data.call !== undefined) return refuse('test cannot have both path and call')
  if (data.path !== undefined && (type ?? 'http') !== 'http')
    return refuse('test.path requires a connection of type http', 'use test.call')
  return data
}
