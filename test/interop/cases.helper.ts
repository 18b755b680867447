/**
 * The test cases that each client library must run. Each client's program reports its results under these names. A
 * missing case fails, and so does an unlisted one, so that no client can silently be tested less than the others.
 */

/** The cases that every client must run. */
export const EVERY_CLIENT: readonly string[] = [
  'kv 1: write, read, list, delete',
  'kv 1: a missing secret',
  'kv 2: write and read',
  'kv 2: check-and-set, the current version',
  'kv 2: check-and-set, the wrong version',
  'kv 2: an older version',
  'kv 2: patch',
  'kv 2: delete and undelete',
  'kv 2: destroy',
  'kv 2: settings and custom metadata',
  'kv 2: list, and delete all versions of a key',
  'kv 2: a missing secret',
  'tokens: create with options',
  'tokens: lookup by token, by accessor and of self',
  'tokens: renew',
  'tokens: revoke',
  'tokens: batch',
  'tokens: an invalid token',
  'approle: role, role_id, secret_id, login',
  'approle: a wrapped secret_id',
  'approle: a wrong secret_id',
  'userpass: user and login',
  'userpass: a wrong password',
  'userpass: a new password',
  'policies: write, read, list, delete',
  'policies: capabilities',
  'policies: permission denied',
  'wrapping: a read',
  'wrapping: a login',
  'wrapping: single use',
  'leases: lookup and list',
  'leases: revoke by prefix',
  'audit: enable, hash, list, disable; no secret in the file',
  'sys: health and seal status',
  'sys: mounts and tuning',
  'sys: auth methods',
  'http: a namespace',
]

/** Additional cases that are specific to one client. */
export const OWN: Readonly<Record<ClientName, readonly string[]>> = {
  hvac: ['hvac: is_authenticated', 'hvac: reading a deleted version'],
  'node-vault': ['node-vault: lists without the LIST verb', 'node-vault: keeps its token alive'],
  'vault/api': [
    'go: LifetimeWatcher renews a token',
    'go: LifetimeWatcher stops at the max TTL',
    'go: KVv2 rolls back to an earlier version',
    'go: numbers are preserved exactly',
  ],
  'openbao/api': [
    'go: LifetimeWatcher renews a token',
    'go: LifetimeWatcher stops at the max TTL',
    'go: KVv2 rolls back to an earlier version',
    'go: numbers are preserved exactly',
  ],
}

export const CLIENT_NAMES = ['hvac', 'node-vault', 'vault/api', 'openbao/api'] as const
export type ClientName = (typeof CLIENT_NAMES)[number]
