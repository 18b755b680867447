/**
 * The keys of plenum.yaml that may have nothing after their colon. Pure.
 *
 * Keys such as `password`, `teams` or an environment's `env_files` are not among them: there, reading a forgotten value
 * as "left out" would change what is stored or who can read it.
 */
import type { Json } from '../base/sensitive/index.ts'
import { isMapping } from './value.ts'

export interface EmptyKey {
  /** What an empty value stands for. Absent: it is an error. */
  readonly means?: 'left out' | 'no keys'
  /** By key; `*` is any key. */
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

/** Replaces each empty value by what it stands for. */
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
