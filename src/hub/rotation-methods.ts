/** The methods of a rotation rule, and the fields that each one writes. Pure. */
import type { DeclaredEntry, RotationRule } from './hub.ts'

export const ROTATION_METHODS: readonly RotationRule['by'][] = [
  'postgres',
  'mysql',
  'snowflake',
  'generate',
  'command',
  'hand',
]

export const SNOWFLAKE_KEY = 'extra.private_key_content'
export const SNOWFLAKE_AUTHENTICATOR = 'extra.authenticator'

/** The fields that decide which Snowflake account a rotation logs in to, and as whom. */
export const SNOWFLAKE_TARGET: RegExp = /^(?:login|extra\.(?:extra__snowflake__)?(?:account|region|role|host|port))$/

/**
 * Returns the undeclared fields that an apply leaves as they are, present or not. Environments move from a Snowflake
 * password to a key one at a time, so one declaration must fit both.
 */
export function fieldsKeptByRule({ rotate, fields }: DeclaredEntry): string[] {
  if (rotate?.by !== 'snowflake') return []
  return [rotate.field, 'password', SNOWFLAKE_AUTHENTICATOR].filter((name) => !fields.has(name))
}

/** Whether only Vault has the value of a field, so that an apply leaves it alone. */
export function isKeptInVault(entry: DeclaredEntry, field: string): boolean {
  const kind = entry.fields.get(field)?.kind
  return kind === 'generate' || kind === 'prompt' || fieldsKeptByRule(entry).includes(field)
}
