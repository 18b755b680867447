/** Decides which of a connection's secrets a test may send, and whether the test used them all. Pure. */
import { credentialFields, isSecretField, isSigningSecret } from '../../../airflow/index.ts'
import { unquote } from '../../../airflow/python-url.ts'
import { redactor, type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { joinFieldPath, splitFieldPath } from '../../../hub/index.ts'
import { unverified, type Verdict } from './result.ts'
import { fieldOf, type Subject } from './subject.ts'
import { urlKeys } from './url-keys.ts'

/** Settings that are masked because of a word in their name, such as `token_endpoint`. No server checks them. */
const SETTING =
  /^prox(?:y|ies)(?:_|$)|(?<!webhook|secret(?=.id))[_-](?:file|path|endpoint|ur[il]|type|name|id|expiry|timeout)$/i

/** Returns the dotted names of the secrets that a test must use. */
export function secretsOf(subject: Subject): string[] {
  return [...new Set([...namedSecrets(subject), ...urlKeysOf(subject).keys()])]
}

/**
 * Returns the keys in the URLs of `host` and `extra`, by dotted field name. If the connection has another secret, a
 * random part of a URL is taken as an account's ID.
 */
export function urlKeysOf(subject: Subject): Map<string, string[]> {
  const named = namedSecrets(subject)
  const found = [...subject.fields.keys()]
    .filter((name) => /^(?:host$|extra\.(?!(?:.*[._])?prox(?:y|ies)(?:[._]|$)))/i.test(name))
    .map((name) => [name, urlKeys(urlText(subject, name), named.length === 0 || named.includes(name))] as const)
  return new Map(found.filter(([, keys]) => keys.length > 0))
}

function urlText(subject: Subject, name: string): string {
  const text = fieldOf(subject, name)
  return name === 'host' && /^\w/.test(text) && !text.includes('://') && subject.type !== 'sqlite'
    ? `https://${text}`
    : text
}

function namedSecrets(subject: Subject): string[] {
  const { type, fields } = subject
  const credential = credentialFields(type, [...fields.keys()])
  return [...fields.keys()].filter((name) => {
    const keys = splitFieldPath(name)
    const last = keys.at(-1) ?? ''
    if (name === 'password') return fieldOf(subject, name).trim() !== ''
    if (keys.length < 2 || SETTING.test(last) || /^(?:\s*|true|false|\{\}|\[\])$/i.test(fieldOf(subject, name)))
      return false
    // An object such as a key file also has public parts.
    const own = /^(?:key|value)$/i.test(last) ? keys : ['extra', last]
    return credential.includes(name) || isSecretField(type, own) || isSigningSecret(type, joinFieldPath(own))
  })
}

/** Returns the signing secrets that must not be sent. */
export function withheldOf(subject: Subject): string[] {
  return secretsOf(subject).filter(
    (name) =>
      isSigningSecret(subject.type, name, [...subject.fields.keys()]) &&
      !subject.test.send?.includes(name) &&
      // Development servers often use one word for both, and the login is always sent.
      !fieldOf(subject, 'login').includes(fieldOf(subject, name)),
  )
}

/** Returns false if plain HTTP would only be a hook's default for the connection's host. */
export function allowsPlainHttp(subject: Subject): boolean {
  const host = fieldOf(subject, 'host')
  if (host === '' || host.includes('://')) return !/^https:/i.test(host)
  if (/^http$/i.test(fieldOf(subject, 'schema'))) return true
  return (
    subject.type !== 'http' &&
    [...subject.fields].some(([name, value]) =>
      /^extra\.(?:(?:use_)?(?:ssl|tls|https|secure)=false$|\w*(?:protocol|schem[ae]|url)=http(?:$|:))/i.test(
        `${name}=${value.reveal()}`,
      ),
    )
  )
}

export const DECLARE_CALL: string =
  'to test with your own hook, add  test: { call: "module:Hook.method" }  to the connection in plenum.yaml'

export function noSchemeVerdict({ type, test }: Subject): Verdict {
  // A project's hook may put the scheme before the host itself, so `schema` is the safer place.
  const fix =
    type === 'http'
      ? 'set `schema` to https, or to http to allow plain HTTP'
      : 'enable TLS in the connection, or set extra.scheme to http to allow plain HTTP'
  return unverified(
    'the credentials were not sent: the hook would use plain HTTP, which the connection does not ask for',
    test.call === undefined ? `${fix}\n${DECLARE_CALL}` : fix,
  )
}

export function withheldVerdict(names: readonly string[], what: string, advice: string = DECLARE_CALL): Verdict {
  const list = names.map(visible).join(', ')
  return unverified(
    `${what}; the signing secret ${list} was not sent`,
    `${advice}\nif the server expects the secret itself, set test.send to [${list}]`,
  )
}

/** Changes `ok` to `unverified` unless every secret is among `used`. */
export function requireUsed(subject: Subject, verdict: Verdict, used: readonly string[]): Verdict {
  const unused = secretsOf(subject).filter((name) => !used.includes(name))
  if (verdict.status !== 'ok' || unused.length === 0) return verdict
  const names = unused.map((name) => (urlKeysOf(subject).has(name) ? `the key in ${visible(name)}` : visible(name)))
  return unverified(
    `the test passed, but the server was not seen to accept ${names.join(', ')}`,
    'remove a secret that tasks do not need, or set test.call in plenum.yaml to a method that uses it',
  )
}

const MAX_ERROR_LENGTH = 1000

/** Returns a server's error on one line, without the connection's secrets. `sent` adds values that were made from them. */
export function redactError(subject: Subject, text: string, sent: readonly string[] = []): Sensitive<string> {
  const stored = [...subject.fields.keys()]
    .filter((name) => isSecretField(subject.type, splitFieldPath(name)) || namedSecrets(subject).includes(name))
    .map((name) => fieldOf(subject, name).trim())
  // A host may have a password, or a token in its path.
  const [, inHost = '', path = ''] = /^(?:\w+:\/\/)?(?:[^:]*:(.*)@)?[^/]*(.*)/.exec(fieldOf(subject, 'host')) ?? []
  const urls = [...subject.fields.keys()].map((name) => urlText(subject, name))
  const keys = [...urls, `https://host/${subject.test.path ?? ''}`].flatMap((url) => urlKeys(url, true))
  const values = [
    ...stored,
    ...keys.flatMap((key) => [key, unquote(key)]),
    inHost,
    ...(path.match(/[^/?&=]{16,}/g) ?? []),
    ...sent.map((one) => one.replace(/^\w+ /, '')),
  ]
  // The redactor ignores very short values.
  const words = text.replaceAll(/\w+/g, (word) => (word.length < 4 && values.includes(word) ? '[sensitive]' : word))
  const redact = redactor(values.map((value) => sensitive(value)))
  return sensitive(redact(words, MAX_ERROR_LENGTH).replaceAll(/\s+/g, ' ').trim())
}
