/**
 * Reads and writes `issued.json` in a role's folder. The file records which Vault issued the role's secret ID, when the
 * secret ID expires, and which secret IDs it replaced. Plenum tracks the replaced secret IDs because Vault cannot
 * distinguish them from those of another machine. Because the expiry is stored, a command can warn about it without
 * logging in to Vault. The file contains no secrets.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import type { CredentialFiles } from './credential-files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { shown } from './open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

/** The contents of `issued.json`. `expiresAt` is in Unix ms, and is absent if the secret ID never expires. */
export interface IssueRecord {
  /** The ID of the issuing cluster. Absent for the embedded server and in folders written by older releases. */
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
    throw new CommandError(
      'credentials-record',
      `${shown(file)} is damaged or was written by a newer version of Plenum`,
      {
        hint: 'delete the file. Plenum will then treat the old secret IDs that the file listed as if another machine had issued them',
        cause,
      },
    )
  }
}

/** Updates `issued.json`, and deletes the file if it becomes empty. */
export function changeRecord(files: CredentialFiles, change: (before: IssueRecord) => Partial<IssueRecord>): void {
  const before = readRecord(files)
  const { clusterId, expiresAt, replaced } = { ...before, ...change(before) }
  if (clusterId === undefined && expiresAt === undefined && replaced.length === 0)
    rmSync(fileOf(files), { force: true })
  else writePrivateFile(fileOf(files), `${JSON.stringify({ format: 1, clusterId, expiresAt, replaced })}\n`)
}
