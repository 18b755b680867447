import { findSecrets } from './classify.ts'
import { looksRandom } from './randomness.ts'

/** Checks whether the `host` of a connection contains a secret, such as the token in the path of a webhook URL. */
export function isSecretHost(host: string): boolean {
  const url = host.includes('://') ? host : `https://${host}`
  return findSecrets('host', url).length > 0 || url.split('/').slice(3).some(looksRandom)
}
