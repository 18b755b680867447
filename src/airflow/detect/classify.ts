/**
 * Uses heuristics to classify a name and its value as a secret, configuration or unknown, and gives the reason.
 *
 * If the evidence conflicts, "secret" wins: a setting in Vault is harmless, but a secret outside Vault is a risk. A
 * secret-like name is therefore enough, unless the value can only be a setting. For example, `12345` and `default`
 * could be passwords, but `https://db:5432` could not.
 */
import { isSensitiveName } from '../index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { jsonOf } from './json.ts'
import { isSecretName, nameMeaning } from './names.ts'
import { isUuid, looksRandom } from './randomness.ts'
import { type SecretContent, secretShape } from './secret-shapes.ts'
import { certainSetting, likelySetting } from './setting-shapes.ts'

/** The result of classifying a value. `because` is a fixed string that never contains any part of the value. */
export interface Classification {
  readonly kind: 'secret' | 'configuration' | 'unknown'
  readonly because: string
  /**
   * The kind of secret, such as a private key. Set only if the value alone reveals the kind, and Plenum has specific
   * advice for that kind.
   */
  readonly holds?: SecretContent | undefined
}

/**
 * A secret found inside a JSON value. `path` lists the keys that lead to the secret. An empty path means that the whole
 * value counts as a secret, for example because it has a secret-like name.
 */
export interface FoundSecret extends Pick<Classification, 'because' | 'holds'> {
  readonly path: readonly (string | number)[]
}

export function classifyName(name: string, value: Sensitive<string>): Classification {
  return value.map((clear) => classify(name, clear)).reveal()
}

/**
 * Finds the secrets in any JSON value. A nested value is normally classified by its own key. If that key is not
 * recognised, the parent's key is used. Under a secret-like parent key such as `password`, the nested keys do not
 * matter. Airflow masks nested values the same way.
 */
export function findSecrets(name: string, value: Json): readonly FoundSecret[] {
  if (typeof value !== 'object' || value === null) {
    const { kind, because, holds } = classifyScalar(name, value)
    return kind === 'secret' ? [{ path: [], because, holds }] : []
  }
  if (isSensitiveName(name) && isSecretName(name)) {
    const own = scalarsOf(value).map((scalar) => classifyScalar(name, scalar))
    const first = own.find(({ kind }) => kind === 'secret')
    if (first !== undefined) return [{ path: [], because: first.because, holds: first.holds }]
  }
  if (Array.isArray(value)) {
    return value.flatMap((item: Json, index) =>
      // If the item is a scalar, report the whole list as the secret. Otherwise, add the item's index to `found.path`.
      findSecrets(name, item).map((found) => (typeof item === 'object' ? prependKey(index, found) : found)),
    )
  }
  return Object.entries(value).flatMap(([key, item]) =>
    findSecrets(nameMeaning(key) === undefined ? name : key, item).map((found) => prependKey(key, found)),
  )
}

function prependKey(key: string | number, found: FoundSecret): FoundSecret {
  return { ...found, path: [key, ...found.path] }
}

function classify(name: string, value: string): Classification {
  if (value.trim() === '') return { kind: 'configuration', because: 'the value is empty' }
  if (/^(?:true|false|yes|no|on|off)$/i.test(value.trim())) return BOOLEAN_VALUE
  const tree = jsonOf(value)
  return tree === undefined ? classifyText(name, value) : classifyTree(name, tree)
}

const BOOLEAN_VALUE: Classification = { kind: 'configuration', because: 'the value is a boolean' }

function classifyText(name: string, value: string): Classification {
  const secret = secretShape(name, value)
  if (secret !== undefined) return { kind: 'secret', ...secret }
  const meaning = nameMeaning(name)
  const certain = meaning?.outweighs === 'all' ? undefined : certainSetting(value)
  const plain = certain ?? (meaning?.outweighs === undefined ? likelySetting(value) : undefined)
  if (plain !== undefined) return { kind: 'configuration', because: plain }
  if (meaning?.kind === 'secret') return { kind: 'secret', because: meaning.because }
  if (meaning?.isFolder === true && /^(?:~|\.{1,2})?\//.test(value))
    return { kind: 'configuration', because: 'the value is a path' }
  if (meaning?.isIdentifier !== true && looksRandom(value))
    return { kind: 'secret', because: 'the value is long and looks random' }
  if (meaning !== undefined) return { kind: 'configuration', because: meaning.because }
  if (isUuid(value)) return { kind: 'unknown', because: 'the value is a UUID, which could be an ID or a key' }
  return { kind: 'unknown', because: 'neither the name nor the value shows whether it is a secret' }
}

function classifyTree(name: string, tree: Json): Classification {
  const [found] = findSecrets(name, tree)
  if (found !== undefined)
    return { kind: 'secret', because: 'the value is JSON that contains a secret', holds: found.holds }
  if (scalarsOf(tree).every((scalar) => classifyScalar(name, scalar).kind === 'configuration'))
    return { kind: 'configuration', because: 'the value is JSON that contains only settings' }
  return { kind: 'unknown', because: 'the value is JSON that may or may not contain a secret' }
}

type Scalar = Exclude<Json, object>

function classifyScalar(name: string, value: Scalar): Classification {
  if (value === null || typeof value === 'boolean') return BOOLEAN_VALUE
  return classify(name, String(value))
}

function scalarsOf(value: Json): Scalar[] {
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(scalarsOf) : [value]
}
