/** Finds the passwords and keys inside a JSON document, a URL or a connection string, whose other parts may change. Pure. */
import { findSecrets, isSecretHost, jsonOf, nameMeaning } from '../../airflow/detect/index.ts'
import { unquote } from '../../airflow/python-url.ts'
import type { Json } from '../../base/sensitive/index.ts'

/** Wider than the detector's rule, because a missed secret is worse here than one too many. */
export const WEBHOOK: RegExp = /^\S{0,200}hook\S{0,500}\/[\w-]{12,}$/i

const URL_PASSWORD = /:\/\/[^\s/?#@:]{0,200}:([^\s/?#]{1,2000})@/g
const URL_PARTS = /^(https?:\/\/)(?:[^\s/?#]*@)?([^\s?#]+)\S*$/i
const SETTING = /(?:^|[?&;\s])([\w.-]{1,100})=([^=&;\s][^&;\s]*)/g
const HEADER = /^(?:Bearer|Basic|Token) +(\S{8,})$/i

/** Returns nothing if the value has no such structure, even if all of it is a secret. */
export function innerSecrets(name: string, text: string): string[] {
  const document = jsonOf(text)
  if (document === undefined) return secretsInText(text.trim())
  const child = (node: Json, key: string | number): Json => (node as Record<string, Json>)[key] ?? null
  return findSecrets(name, document).flatMap(({ path }) => {
    const node = path.reduce(child, document)
    const leaves = secretLeaves(path.reduce(nameBelow, name), node)
    return leaves.length > 0 ? leaves : [typeof node === 'string' ? node : JSON.stringify(node)]
  })
}

function nameBelow(name: string, key: string | number): string {
  return nameMeaning(String(key)) === undefined ? name : String(key)
}

/** Under a name such as `api_key`, the detector reports a whole object, with its settings. */
function secretLeaves(name: string, node: Json): string[] {
  if (typeof node === 'object' && node !== null)
    return Object.entries(node).flatMap(([key, item]: [string, Json]) => secretLeaves(nameBelow(name, key), item))
  if (findSecrets(name, node).length === 0) return []
  const inside = innerSecrets(name, String(node))
  return inside.length > 0 ? inside : [String(node)]
}

function secretsInText(text: string): string[] {
  const address = URL_PARTS.exec(text)?.slice(1).join('')
  const decode = (value: string): string => (text.includes('://') ? unquote(value) : value)
  return [
    ...[...text.matchAll(URL_PASSWORD)].map(([, password = '']) => unquote(password)),
    ...[...text.matchAll(SETTING)].flatMap(([, key = '', value = '']) =>
      findSecrets(key, value).length > 0 ? decode(value) : [],
    ),
    ...(HEADER.exec(text)?.slice(1) ?? []),
    ...(address !== undefined && (WEBHOOK.test(address) || isSecretHost(address)) ? [address] : []),
  ]
}

/** Whether a part of the value can change while a secret in it stays. A single PEM block cannot. */
export function hasParts(text: string): boolean {
  const value = text.trim()
  if (/^-----BEGIN [^\n]+\n[^-]+-----END [^\n]+$/.test(value)) return false
  const document = jsonOf(value)
  const isDocument = typeof document === 'object' && document !== null
  return isDocument || /:\/\/|\n|^<.*>$/.test(value) || [...value.matchAll(SETTING)].length > 1
}
