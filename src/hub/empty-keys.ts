/**
 * Defines which keys in plenum.yaml may have an empty value. Pure.
 *
 * For keys such as `password`, `teams` and an environment's `env_files`, an empty value is an error. The user may have
 * forgotten the value, and silently ignoring the key would change what is stored or who can read it.
 */
import type { Json } from '../base/sensitive/index.ts'
import { isMapping } from './value.ts'

export interface EmptyKey {
  /**
   * How to interpret a key with an empty value. `left out` ignores the key, and `no keys` reads the value as `{}`. By
   * default, an empty value is an error.
   */
  readonly means?: 'left out' | 'no keys'
  /** The rules for child keys. `*` matches any key. */
  readonly below?: Readonly<Record<string, EmptyKey>>
}

const LEFT_OUT: EmptyKey = { means: 'left out' }

const CONNECTION: EmptyKey = {
  below: { description: LEFT_OUT, host: LEFT_OUT, port: LEFT_OUT, schema: LEFT_OUT, login: LEFT_OUT, extra: LEFT_OUT },
}

export const EMPTY_IN_PROJECT: EmptyKey = {
  means: 'no keys',
  below: {
    owner: LEFT_OUT,
    connections: { ...LEFT_OUT, below: { '*': CONNECTION } },
    variables: LEFT_OUT,
    secrets: LEFT_OUT,
    env_vars: LEFT_OUT,
  },
}

export const EMPTY_IN_HUB: EmptyKey = {
  below: {
    airflow: { below: { options: LEFT_OUT } },
    vault: LEFT_OUT,
    env_files: LEFT_OUT,
    environments: LEFT_OUT,
    projects: { means: 'no keys', below: { '*': EMPTY_IN_PROJECT } },
  },
}

/**
 * Removes or replaces empty values where they are allowed. Each key's `EmptyKey` rule says whether to remove the key or
 * set it to `{}`.
 */
export function withoutEmptyKeys(plain: Json, { below }: EmptyKey = EMPTY_IN_HUB): Json {
  if (below === undefined || !isMapping(plain)) return plain
  return Object.fromEntries(
    Object.entries(plain).flatMap(([key, value]) => {
      const rule = (Object.hasOwn(below, key) ? below[key] : below['*']) ?? {}
      if (value !== null || rule.means === undefined) return [[key, withoutEmptyKeys(value, rule)]]
      return rule.means === 'no keys' ? [[key, {}]] : []
    }),
  )
}
