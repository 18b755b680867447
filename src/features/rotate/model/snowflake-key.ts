/** Snowflake's key pairs: creating and loading them, and the forms in which Snowflake names a public key. */
import { createHash, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { loadKey, privateKeyIn } from '../../../airflow/private-key.ts'
import { decodeSnowflakeKey } from '../../../airflow/snowflake.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'

/** Returns a private key in PEM format. Snowflake requires RSA with at least 2048 bits. */
export function generateKey(passphrase: Sensitive<string> | undefined): Sensitive<string> {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const encryption = passphrase && { cipher: 'aes-256-cbc', passphrase: passphrase.reveal().trim() }
  return sensitive(privateKey.export({ type: 'pkcs8', format: 'pem', ...encryption }))
}

/** Returns undefined unless `stored` is an RSA key that the passphrase opens. Like the hook, trims the passphrase. */
export function storedKey(stored: Sensitive<string>, passphrase: Sensitive<string> | undefined): KeyObject | undefined {
  const found = privateKeyIn(decodeSnowflakeKey(stored.reveal()).pem)
  const key = found && loadKey(found, passphrase?.reveal().trim() ?? '')
  return typeof key === 'object' && key.asymmetricKeyType === 'rsa' ? key : undefined
}

/** The public key as ALTER USER takes it. */
export function publicKeyOf(key: KeyObject): string {
  return createPublicKey(key).export({ type: 'spki', format: 'der' }).toString('base64')
}

/** The fingerprint as DESCRIBE USER shows it. */
export function fingerprintOf(key: KeyObject): string {
  return `SHA256:${createHash('sha256').update(publicKeyOf(key), 'base64').digest('base64')}`
}
