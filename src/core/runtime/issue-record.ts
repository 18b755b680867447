/**
 * `issued.json` in a role's folder: which Vault issued its secret ID, when that expires, and which ones it has replaced.
 * Vault cannot tell the replaced ones from those of another machine, and the expiry lets a command warn without a token.
 * It holds no secret.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import type { CredentialFiles } from './credential-files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { shown } from './open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

/** Times are Unix ms, and absent for what never ends. */
export interface IssueRecord {
  /** Absent for the embedded server, and in the folders of older releases. */
  readonly clusterId?: string | undefined
  readonly expiresAt?: number | undefined
  readonly replaced: readonly { readonly accessor: string; readonly expiresAt?: number | undefined }[]
}

const END = { expiresAt: z.number().optional() }
const STORED = z.object({
  format: z.literal(1),
  clusterId: z.string().optional(),
  ...END,
  replaced: z.array(z.object({ accessor: z.string(), ...END })),
})

const fileOf = ({ folder }: CredentialFiles): string => join(folder, 'issued.json')

/** @throws {CommandError} */
export function readRecord(files: CredentialFiles): IssueRecord {
  const file = fileOf(files)
  if (!existsSync(file)) return { replaced: [] }
  const text = readStoredFile(file, MAX_RECORD_SIZE).toString()
  try {
    return STORED.parse(JSON.parse(text))
  } catch (cause) {
    throw new CommandError('credentials-record', `${shown(file)} is damaged, or of a newer Plenum`, {
      hint: 'delete it; the secret-ids that it names as replaced then count as issued elsewhere',
      cause,
    })
  }
}

/** A record with nothing to say has no file. */
export function changeRecord(files: CredentialFiles, change: (before: IssueRecord) => Partial<IssueRecord>): void {
  const before = readRecord(files)
  const { clusterId, expiresAt, replaced } = { ...before, ...change(before) }
  if (clusterId === undefined && expiresAt === undefined && replaced.length === 0)
    rmSync(fileOf(files), { force: true })
  else writePrivateFile(fileOf(files), `${JSON.stringify({ format: 1, clusterId, expiresAt, replaced })}\n`)
}
