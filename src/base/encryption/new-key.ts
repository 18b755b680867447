import { type Sensitive, sensitive } from '../sensitive/index.ts'

/**
 * Generates an age key pair. `keyFile` is the private key in the format that `age -i` reads. The key is X25519, because
 * `age` before 1.3 cannot use a post-quantum key, and a file for one cannot have the usual keys as recipients too.
 */
export async function newAgeKey(): Promise<{ readonly recipient: string; readonly keyFile: Sensitive<string> }> {
  const { generateX25519Identity, identityToRecipient } = await import('age-encryption')
  const identity = await generateX25519Identity()
  const recipient = await identityToRecipient(identity)
  return { recipient, keyFile: sensitive(`# public key: ${recipient}\n${identity}\n`) }
}
