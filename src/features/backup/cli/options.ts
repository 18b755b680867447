/** The options of `plenum backup`. */
import { InvalidArgumentError } from 'commander'
import { parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { REPLACE_ROLE, scheduleOptions } from '../../../terminal/schedule.ts'
import { YES } from '../../../terminal/shared-options.ts'

function parseNumber(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Give a whole number.')
}

const PLACE = 'a folder, or s3://BUCKET/FOLDER'
const ENDPOINT = { '--s3-endpoint <url>': 'an S3-compatible server (default: AWS_ENDPOINT_URL, else Amazon)' } as const
const FROM = { '--from <place>': { help: PLACE, required: true }, ...ENDPOINT } as const
const ENCRYPTION = {
  '--s3-sse <method>': "server-side encryption of uploads: AES256, aws:kms or aws:kms:dsse (default: the bucket's)",
  '--s3-sse-kms-key-id <key>': 'the ID, ARN or alias of the KMS key; implies aws:kms',
} as const
const SIZE_ONLY = { '--size-only': 'check stored backups by size, without reading them for their checksums' } as const
const AT = {
  '--at <time>': { help: 'the newest backup at that time: 7d, 2026-01-31T12:00Z', parse: parseMoment },
} as const
const KEYS = {
  '--identity <file>': { help: 'a private age or PGP key that opens the backup, or a share', repeat: true },
  '--shares <file>': { help: 'an encrypted share, or clear ones by line; - is standard input', repeat: true },
  '--dir <folder>': "the cluster's folder, with its seal and shares (default: cluster/ENV)",
  '--seal <file>': "the unseal key file of an embedded store or `plenum server`, or a cluster's seal block",
} as const

export const BACKUP_OPTIONS = {
  '--to <place>': PLACE,
  '--recipient <key>': { help: 'who can open it: age1…, or a file of public age or PGP keys', repeat: true },
  ...ENDPOINT,
  ...ENCRYPTION,
  '--keep <number>': { help: 'how many backups stay; 0 keeps all (default: 30)', parse: parseNumber },
  '--prove': 'prove this one; asks for shares if the seal needs them',
  '--prove-every <number>': { help: 'prove one in so many; 0 proves none (default: 7)', parse: parseNumber },
  ...SIZE_ONLY,
  ...KEYS,
  ...scheduleOptions(),
  ...REPLACE_ROLE,
} as const
export type BackupFlags = Flags<typeof BACKUP_OPTIONS>

export const LIST_OPTIONS = { ...FROM, ...SIZE_ONLY } as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const PROVE_OPTIONS = { ...FROM, ...ENCRYPTION, ...AT, ...KEYS } as const
export type ProveFlags = Flags<typeof PROVE_OPTIONS>

export const RESTORE_OPTIONS = {
  ...FROM,
  ...ENCRYPTION,
  ...AT,
  '--entry <id>': 'only this connection, variable or secret, into the running Vault',
  '--replace': { help: 'replace all that an initialised Vault holds, after saving it', conflicts: ['entry'] },
  '--recipient <key>': { help: 'who can open what --replace saves', repeat: true },
  '--leave-open': 'do not shut out what was revoked, removed or retired after the backup: it WORKS AGAIN',
  ...KEYS,
  ...YES,
} as const
export type RestoreFlags = Flags<typeof RESTORE_OPTIONS>
