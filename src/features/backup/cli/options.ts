/** The options of `plenum backup`. */
import { InvalidArgumentError } from 'commander'
import { parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { OVERWRITE_ROLE, scheduleOptions } from '../../../terminal/schedule.ts'
import { DRY_RUN, YES } from '../../../terminal/shared-options.ts'

function parseNumber(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a whole number.')
}

const LOCATION = 'a folder, or s3://BUCKET/FOLDER'
const ENDPOINT = {
  '--s3-endpoint <url>': 'URL of an S3-compatible server (default: AWS_ENDPOINT_URL, or Amazon S3)',
} as const
const FROM = { '--from <location>': { help: LOCATION, required: true }, ...ENDPOINT } as const
const ENCRYPTION = {
  '--s3-sse <method>': "server-side encryption of uploads: AES256, aws:kms or aws:kms:dsse (default: the bucket's)",
  '--s3-sse-kms-key-id <key>': 'the ID, ARN or alias of the KMS key; implies aws:kms',
} as const
const SIZE_ONLY = { '--size-only': 'check only the size of stored backups, not their checksums' } as const
const AT = {
  '--at <time>': { help: 'use the newest backup as of this time, e.g. 7d or 2026-01-31T12:00Z', parse: parseMoment },
} as const
const KEYS = {
  '--identity <file>': { help: 'private age or PGP key that decrypts the backup or a key share', repeat: true },
  '--shares <file>': {
    help: 'file with one encrypted key share, or with one plaintext share per line (- for stdin)',
    repeat: true,
  },
  '--dir <folder>': "the cluster's folder, with its seal and key shares (default: cluster/ENV)",
  '--seal <file>': 'file with the seal block (cluster), or with the unseal key if the backup lacks it',
} as const

export const BACKUP_OPTIONS = {
  '--to <location>': LOCATION,
  '--recipient <key>': { help: 'public key to encrypt for: age1…, or a file of age or PGP keys', repeat: true },
  '--new-key <file>': {
    help: 'for the first backup: create a private age key in this file, and encrypt for it',
    conflicts: ['recipient', 'schedule', 'logOnly'],
  },
  ...ENDPOINT,
  ...ENCRYPTION,
  '--keep <number>': { help: 'number of backups to keep; 0 keeps all (default: 30)', parse: parseNumber },
  '--prove': 'run a restore test on this backup; prompts for key shares if needed',
  '--prove-every <number>': {
    help: 'run a restore test every N backups; 0 disables it (default: 7)',
    parse: parseNumber,
  },
  '--log-only': {
    help: 'take no backup, and only update the revocation log at --to',
    conflicts: ['prove', 'schedule', 'dryRun'],
  },
  ...SIZE_ONLY,
  ...KEYS,
  ...scheduleOptions(),
  ...OVERWRITE_ROLE,
  ...DRY_RUN,
} as const
export type BackupFlags = Flags<typeof BACKUP_OPTIONS>

export type SetupFlags = Flags<typeof DRY_RUN>

export const LIST_OPTIONS = { ...FROM, ...SIZE_ONLY } as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const PROVE_OPTIONS = { ...FROM, ...ENCRYPTION, ...AT, ...KEYS, ...DRY_RUN } as const
export type ProveFlags = Flags<typeof PROVE_OPTIONS>

export const RESTORE_OPTIONS = {
  ...FROM,
  ...ENCRYPTION,
  ...AT,
  '--entry <id>': 'restore only this connection, variable or secret into the running Vault',
  '--overwrite': {
    help: 'back up an initialised Vault, then replace all of its data',
    conflicts: ['entry'],
  },
  '--all-environments': {
    help: 'with --overwrite, also ROLL BACK the other environments that share this Vault',
    conflicts: ['entry'],
  },
  '--recipient <key>': { help: 'public key for encrypting the backup taken before --overwrite', repeat: true },
  '--leave-open': 'do not reapply revocations and removals made after the backup: revoked access WORKS AGAIN',
  ...KEYS,
  ...YES,
  ...DRY_RUN,
} as const
export type RestoreFlags = Flags<typeof RESTORE_OPTIONS>
