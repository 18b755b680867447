/**
 * Guesses from a name and its value whether they are a secret, configuration or unknown, and gives the reason.
 *
 * Signs of a secret win, because a setting in Vault does no harm and a secret outside of it does. The name of a secret
 * counts more than the look of its value, unless the value can be nothing but a setting: a password may be `12345` or
 * `default`, and no password is `https://db:5432`.
 */
import { isSensitiveName } from '../index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { jsonOf } from './json.ts'
import { isSecretName, nameMeaning } from './names.ts'
import { isUuid, looksRandom } from './randomness.ts'
import { type SecretContent, secretShape } from './secret-shapes.ts'
import { certainSetting, likelySetting } from './setting-shapes.ts'

/** `because` is a fixed text: it holds neither the value nor a piece of it. */
export interface Classification {
  readonly kind: 'secret' | 'configuration' | 'unknown'
  readonly because: string
  /** The kind of secret, where the value alone shows it and another remedy is needed. */
  readonly holds?: SecretContent | undefined
}

/**
 * A secret in a value. `path` leads from the value to the key that gives the secret away; it is empty where the value's
 * own name does.
 */
export interface FoundSecret extends Pick<Classification, 'because' | 'holds'> {
  readonly path: readonly (string | number)[]
}

export function classifyName(name: string, value: Sensitive<string>): Classification {
  return value.map((clear) => classify(name, clear)).reveal()
}

/**
 * Finds the secrets in a value of any shape. Everything below the name of a secret is judged by that name, as Airflow
 * masks it. A key whose name says nothing is judged by the name above it.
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
      // A text in a list has no key of its own, so the path ends at the list.
      findSecrets(name, item).map((found) => (typeof item === 'object' ? below(index, found) : found)),
    )
  }
  return Object.entries(value).flatMap(([key, item]) =>
    findSecrets(nameMeaning(key) === undefined ? name : key, item).map((found) => below(key, found)),
  )
}

function below(key: string | number, found: FoundSecret): FoundSecret {
  return { ...found, path: [key, ...found.path] }
}

function classify(name: string, value: string): Classification {
  if (value.trim() === '') return { kind: 'configuration', because: 'the value is empty' }
  if (/^(?:true|false|yes|no|on|off)$/i.test(value.trim())) return SWITCH
  const tree = jsonOf(value)
  return tree === undefined ? classifyText(name, value) : classifyTree(name, tree)
}

const SWITCH: Classification = { kind: 'configuration', because: 'the value is a switch' }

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
  if (isUuid(value)) return { kind: 'unknown', because: 'the value is a UUID, which may be an id or a key' }
  return { kind: 'unknown', because: 'neither its name nor its value tells' }
}

function classifyTree(name: string, tree: Json): Classification {
  const [found] = findSecrets(name, tree)
  if (found !== undefined)
    return { kind: 'secret', because: 'the value is JSON with a secret in it', holds: found.holds }
  if (scalarsOf(tree).every((scalar) => classifyScalar(name, scalar).kind === 'configuration'))
    return { kind: 'configuration', because: 'the value is JSON that holds settings' }
  return { kind: 'unknown', because: 'the value is JSON, and nothing in it tells' }
}

type Scalar = Exclude<Json, object>

function classifyScalar(name: string, value: Scalar): Classification {
  if (value === null || typeof value === 'boolean') return SWITCH
  return classify(name, String(value))
}

function scalarsOf(value: Json): Scalar[] {
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(scalarsOf) : [value]
}
