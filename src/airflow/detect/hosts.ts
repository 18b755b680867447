import { findSecrets } from './classify.ts'
import { looksRandom } from './randomness.ts'

/** Whether the `host` of a connection holds a secret, as the URL of a webhook does in its path. */
export function isSecretHost(host: string): boolean {
  const url = host.includes('://') ? host : `https://${host}`
  return findSecrets('host', url).length > 0 || url.split('/').slice(3).some(looksRandom)
}
