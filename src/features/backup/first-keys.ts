/**
 * Stores the keys that a restore generated when it initialised empty nodes, so that a second run can finish the
 * restore. The stored keys stop working once the nodes have installed the snapshot. The file is encrypted, and a digest
 * of the plaintext snapshot serves as its encryption key.
 *
 *   .plenum/restoring-<env>     1:<nonce>:<tag>:<root token and shares by line, AES-256-GCM>, all in base64
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { sensitive } from '../../base/sensitive/index.ts'
import type { InitialKeys } from '../../vault/index.ts'
import { readIfExists } from '../../core/cluster/folder.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, recordsFolder, shown } from '../../core/runtime/open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'

export function saveFirstKeys(hub: OpenHub, snapshot: Buffer, { rootToken, keys }: InitialKeys): void {
  const nonce = randomBytes(12)
  const cipher = createCipheriv('aes-256-gcm', keyOf(snapshot), nonce)
  const sealed = Buffer.concat([
    cipher.update([rootToken, ...keys].map((one) => one.reveal()).join('\n')),
    cipher.final(),
  ])
  writePrivateFile(
    fileOf(hub),
    ['1', ...[nonce, cipher.getAuthTag(), sealed].map((part) => part.toString('base64'))].join(':'),
  )
}

/** Returns the keys saved by an unfinished restore, or undefined if there are none. */
export function readFirstKeys(hub: OpenHub, snapshot: Buffer): InitialKeys | undefined {
  const text = readIfExists(fileOf(hub))
  if (text === undefined) return undefined
  const [, nonce = '', tag = '', sealed = ''] = /^1:(.+):(.+):(.+)/.exec(text) ?? []
  try {
    const decipher = createDecipheriv('aes-256-gcm', keyOf(snapshot), Buffer.from(nonce, 'base64')).setAuthTag(
      Buffer.from(tag, 'base64'),
    )
    const [rootToken = '', ...keys] = (decipher.update(sealed, 'base64', 'utf8') + decipher.final('utf8')).split('\n')
    return { rootToken: sensitive(rootToken), keys: keys.map(sensitive) }
  } catch (cause) {
    throw new CommandError(
      'backup-target-in-use',
      `${shown(fileOf(hub))} is left over from an unfinished restore of another backup`,
      {
        hint: 'pass the name of the other backup to finish restoring it, or delete the file and start again with empty nodes',
        cause,
      },
    )
  }
}

export function dropFirstKeys(hub: OpenHub): void {
  rmSync(fileOf(hub), { force: true })
}

function keyOf(snapshot: Buffer): Buffer {
  return createHmac('sha256', 'plenum restore').update(snapshot).digest()
}

function fileOf(hub: OpenHub): string {
  return join(recordsFolder(hub), `restoring-${hub.environment}`)
}
