/** Recognises what a sample file has in place of a secret, such as `your_key_here`. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import { jsonOf } from './json.ts'
import { isSecretName } from './names.ts'

const PLACEHOLDER = /^(?:\*+|x{3,}|\.{3}|(?:change|replace)[-_ ]?(?:me|this).*|your[-_ ].*|todo|placeholder|<[^<>]+>)$/i
const URL_PASSWORD = /^[\w+.-]+:\/\/[^:/@]*:([^/@]+)@/
/** The names of secrets that a team chooses itself. Others, such as an API key, are issued. */
const CHOSEN = /pass|pwd|secret_key|jwt/i

export interface Placeholder {
  readonly text: string
  /** Whether it can work all the same, as the password of a database that was set up with the same text. */
  readonly mayWork: boolean
}

export function isPlaceholder(text: string): boolean {
  return PLACEHOLDER.test(text)
}

/** Looks at values with the name of a secret, also inside JSON, and at the passwords of URLs. */
export function findPlaceholders(name: string, value: Json): Placeholder[] {
  const tree = typeof value === 'string' ? jsonOf(value) : value
  if (typeof tree === 'object' && tree !== null)
    return Object.entries(tree).flatMap(([key, inner]: [string, Json]) => findPlaceholders(key, inner))
  if (typeof value !== 'string') return []
  const password = URL_PASSWORD.exec(value)?.[1]
  if (password !== undefined) return findPlaceholders('password', password)
  const text = value.trim()
  if (!isPlaceholder(text) || !isSecretName(name)) return []
  // A connection keeps an API key in `password` too.
  return [{ text, mayWork: name === 'password' ? !/key|token/i.test(text) : CHOSEN.test(name) }]
}
