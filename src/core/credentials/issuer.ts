/**
 * Records who issued a secret ID, and on which machine. Both values are stored in the secret ID's metadata. Vault
 * copies that metadata into every token and writes it to the audit log in plaintext. The issuer supplies the values, so
 * they are informational and could be forged.
 */
import { hostname } from 'node:os'
import { visible } from '../../base/sensitive/index.ts'
import { type Hub, namePrefix } from '../../hub/index.ts'
import { lookupSelf, type TokenInfo, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'

/** A field is undefined if it was not recorded. */
export interface Issuer {
  /** `person:ada`, `role:renew`, or `token:` and the token's display name. */
  readonly issuer: string | undefined
  /** The host name. */
  readonly machine: string | undefined
}

/** The metadata key for the administrator (`person:NAME`) on whose behalf the root token issued a secret ID. */
export const OWNER = 'owner'

const MAX_LENGTH = 128

/**
 * Returns the issuer metadata for a new secret ID. The keys `username` and `role` are not used, because in the audit
 * log those keys identify who made a request.
 */
export async function issuerMetadata(
  hub: Hub,
  client: VaultClient,
  signal: AbortSignal | undefined,
): Promise<Record<string, string>> {
  const token = await unlessDenied(() => lookupSelf(client, signal))
  const record = { issuer: token === 'hidden' ? '' : labelOf(hub, token), machine: hostname() }
  // Vault rejects empty metadata values.
  return Object.fromEntries(
    Object.entries(record).flatMap(([key, value]) => (value === '' ? [] : [[key, value.slice(0, MAX_LENGTH)]])),
  )
}

function labelOf(hub: Hub, { metadata: { username, role_name: role }, displayName }: TokenInfo): string {
  if (username !== undefined) return `person:${username.toLowerCase()}`
  return role === undefined ? `token:${displayName}` : `role:${role.replace(namePrefix(hub), '')}`
}

export function issuerIn({ issuer, machine }: Readonly<Record<string, string>>): Issuer {
  return { issuer, machine }
}

export function describeIssuer({ issuer = 'unknown', machine }: Partial<Issuer>): string {
  return visible(machine === undefined || issuer === `host:${machine}` ? issuer : `${issuer} on ${machine}`)
}
