import { findSecrets } from './classify.ts'
import { looksRandom } from './randomness.ts'

/** Checks whether the `host` of a connection contains a secret, such as the token in the path of a webhook URL. */
export function isSecretHost(host: string): boolean {
  const url = host.includes('://') ? host : `https://${host}`
  return findSecrets('host', url).length > 0 || url.split('/').slice(3).some(looksRandom) || hasUuidInUrl(url)
}

/** Many webhooks use a UUID as their token. In Microsoft's login URLs, it is the tenant's id. */
export function hasUuidInUrl(text: string): boolean {
  const [, host, rest = ''] = /\bhttps?:\/\/([^\s/?#]+)(\S*)/i.exec(text) ?? []
  return host !== 'login.microsoftonline.com' && /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i.test(rest)
}
