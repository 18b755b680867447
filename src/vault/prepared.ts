/** Encodes a request for the client, and collects the secret values that must be redacted from errors. */
import { type Json, redactor, Sensitive, sensitive } from '../base/sensitive/index.ts'
import type { VaultRequestOptions } from './client-options.ts'
import type { VaultCall, VaultMethod } from './errors.ts'
import { namespaceHeader } from './namespace.ts'
import { checkEncoded } from './path.ts'
import type { Redact } from './responses.ts'

/** The values that a client adds to every request. */
export interface Sender {
  readonly namespace: string | undefined
  readonly mark: Readonly<Record<string, string>>
}

/** An encoded request, reused for all attempts. */
export interface Prepared extends Omit<VaultCall, 'address'> {
  readonly verb: string
  /** The query string, such as `?list=true`, or an empty string. */
  readonly query: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
  readonly archive: VaultRequestOptions['archive']
  readonly secrets: () => Sensitive<string>[]
  readonly retry: boolean | 'checked'
  readonly exactNumbers: boolean
}

export function prepare(
  { namespace, mark }: Sender,
  method: VaultMethod,
  path: string,
  options: VaultRequestOptions,
): Prepared {
  checkEncoded(path)
  const query = new URLSearchParams({
    ...mark,
    ...options.query,
    ...(method === 'LIST' ? { list: 'true' } : {}),
  })
  const { body, archive } = options
  const json = body instanceof Sensitive ? body.reveal() : body
  const defaultType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  return {
    method,
    path,
    verb: method === 'LIST' ? 'GET' : method,
    query: query.size === 0 ? '' : `?${query.toString()}`,
    headers: {
      'x-vault-request': 'true',
      'user-agent': 'plenum',
      ...namespaceHeader(namespace, path),
      ...(json === undefined ? {} : { 'content-type': options.contentType ?? defaultType }),
      ...(options.wrapSeconds === undefined ? {} : { 'x-vault-wrap-ttl': `${options.wrapSeconds}s` }),
    },
    body: json === undefined ? undefined : JSON.stringify(json),
    archive,
    secrets: () => (body instanceof Sensitive ? stringsIn(body.reveal()) : []),
    retry: options.retry ?? true,
    exactNumbers: options.exactNumbers ?? false,
  }
}

/**
 * Returns a function that redacts the token and the request's secrets. The redactor is built lazily, because most
 * responses contain no error message.
 */
export function redactorFor(prepared: Prepared, token: Sensitive<string>): Redact {
  let redact: Redact | undefined
  return (text, longest) => {
    redact ??= redactor([token, ...prepared.secrets()])
    return redact(text, longest)
  }
}

function stringsIn(value: Json): Sensitive<string>[] {
  if (typeof value === 'string') return [sensitive(value)]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : []
}
