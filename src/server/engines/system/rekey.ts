/**
 * `sys/rekey`. As in Vault, only the backup endpoint uses the standard response envelope, and the others return raw
 * JSON. Unlike Vault, this server requires a token with sudo for a rekey (security statement S15).
 */
import {
  type Fields,
  invalidRequest,
  type JsonObject,
  type JsonValue,
  type LogicalRequest,
  type LogicalResponse,
  type Route,
} from '../../logical/index.ts'
import { boolField, intField, stringField, stringListField } from '../../logical/fields.ts'
import type { RekeyStatus, RekeyStep, VerificationStatus } from '../../seal/index.ts'
import type { RekeyPort } from './host.ts'

/** The request fields that `shareOf` accepts. */
export const SHARE_FIELDS: Fields = {
  key: { type: 'string', about: 'One unseal key.' },
  nonce: { type: 'string', about: 'The nonce that was returned when the operation started.' },
}

export function rekeyRoutes(rekey: RekeyPort): Route[] {
  const raw = (data: JsonObject): LogicalResponse => ({ kind: 'document', data })
  return [
    {
      pattern: /rekey\/init/,
      about: 'Starts, checks or cancels a rekey, which generates new unseal keys.',
      fields: {
        secret_shares: { type: 'int', about: 'Number of unseal keys to generate.' },
        secret_threshold: { type: 'int', about: 'Number of keys required to unseal the server.' },
        require_verification: {
          type: 'bool',
          about: 'Whether the new keys must be submitted for verification before they take effect.',
        },
        pgp_keys: { type: 'list', about: 'PGP keys to encrypt the new unseal keys with, one per unseal key.' },
        backup: { type: 'bool', about: 'Whether to store a backup of the PGP-encrypted keys on the server.' },
      },
      operations: {
        read: () => raw(statusOf(rekey.status())),
        update: async ({ data }) => raw(statusOf(await start(rekey, data))),
        delete: () => {
          rekey.cancel()
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: /rekey\/update/,
      about: 'Submits one current unseal key. The new keys are generated when the threshold is reached.',
      fields: SHARE_FIELDS,
      operations: {
        update: async (request) => {
          const step = await rekey.submit(...shareOf(request))
          return raw(step.kind === 'progress' ? statusOf(step.status) : newShares(step))
        },
      },
    },
    {
      pattern: /rekey\/verify/,
      about: 'Submits one new unseal key to confirm that it was received, or restarts the verification.',
      fields: SHARE_FIELDS,
      operations: {
        read: () => raw(verificationOf(rekey.verification())),
        update: async (request) => {
          const step = await rekey.verify(...shareOf(request))
          return raw(step.kind === 'progress' ? verificationOf(step.status) : { nonce: step.nonce, complete: true })
        },
        delete: () => raw(verificationOf(rekey.restartVerification())),
      },
    },
    {
      pattern: /rekey\/backup/,
      about: 'Reads or deletes the backup of the PGP-encrypted unseal keys.',
      fields: {},
      operations: {
        read: () => backupOf(rekey),
        delete: async () => {
          await rekey.forgetBackup()
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: /rekey-recovery-key\/(?:init|update|verify)/,
      about: 'Not supported: this server has no recovery keys.',
      operations: { read: noRecoveryKeys, update: noRecoveryKeys, delete: noRecoveryKeys },
    },
  ]
}

/** Reads the key share and nonce from an `update` request. @throws {LogicalError} 400 if the key is missing */
export function shareOf({ data }: LogicalRequest): [share: string, nonce: string] {
  const share = stringField(data, 'key') ?? ''
  if (share === '') throw invalidRequest("'key' must be specified in request body as JSON")
  return [share, stringField(data, 'nonce') ?? '']
}

async function start(rekey: RekeyPort, data: JsonObject): Promise<RekeyStatus> {
  const pgpKeys = stringListField(data, 'pgp_keys') ?? []
  const shares = intField(data, 'secret_shares') ?? 0
  const backup = boolField(data, 'backup') ?? false
  if (backup && pgpKeys.length === 0)
    throw invalidRequest('cannot request a backup of the new keys without providing PGP keys for encryption')
  if (pgpKeys.length > 0 && pgpKeys.length !== shares) throw invalidRequest('incorrect number of PGP keys for rekey')
  const recipients = await rekey.readPgpKeys(pgpKeys)
  return rekey.start({
    shares,
    threshold: intField(data, 'secret_threshold') ?? 0,
    verify: boolField(data, 'require_verification') ?? false,
    pgp: recipients.length > 0 ? { recipients, backup } : undefined,
  })
}

function backupOf(rekey: RekeyPort): LogicalResponse {
  const backup = rekey.backup()
  if (backup === undefined) throw invalidRequest('no backed-up keys found')
  const { nonce, keys } = backup
  const spelled = (spell: (share: string) => string): JsonObject =>
    Object.fromEntries(Object.entries(keys).map(([fingerprint, shares]) => [fingerprint, shares.map(spell)]))
  const inBase64 = spelled((share) => Buffer.from(share, 'hex').toString('base64'))
  return { kind: 'data', data: { nonce, keys: spelled((share) => share), keys_base64: inBase64 } }
}

function listOrNull(list: readonly string[] | undefined): JsonValue {
  return list === undefined ? null : [...list]
}

function noRecoveryKeys(): never {
  throw invalidRequest('recovery rekeying not supported')
}

function verificationOf({ nonce, started, threshold, shares, progress }: VerificationStatus): JsonObject {
  return { nonce, started, t: threshold, n: shares, progress }
}

function statusOf(view: RekeyStatus): JsonObject {
  return {
    ...verificationOf(view),
    required: view.required,
    pgp_fingerprints: listOrNull(view.pgpFingerprints),
    backup: view.backup,
    verification_required: view.verificationRequired,
    ...(view.verificationNonce === '' ? {} : { verification_nonce: view.verificationNonce }),
  }
}

/** Builds the response with the new key shares, then wipes their buffers. No other code converts shares to strings. */
function newShares(step: Extract<RekeyStep, { kind: 'complete' }>): JsonObject {
  const { nonce, keys, verificationNonce, pgpFingerprints, backup } = step
  const data = {
    nonce,
    complete: true,
    keys: keys.map((key) => key.toString('hex')),
    keys_base64: keys.map((key) => key.toString('base64')),
    pgp_fingerprints: listOrNull(pgpFingerprints),
    backup,
    verification_required: verificationNonce !== '',
    ...(verificationNonce === '' ? {} : { verification_nonce: verificationNonce }),
  }
  for (const key of keys) key.fill(0)
  return data
}
