/**
 * The copy of the hub that the operator has confirmed for the maintenance service, which takes it from Vault.
 *
 * Invariant: only the operator may write the record. The service takes no older one, as a restore brings back.
 */
import { chmodSync, existsSync, mkdirSync, rmSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import * as z from 'zod'
import { messageOf } from '../../base/findings/failure.ts'
import { writeDurably } from '../../base/system/private-files.ts'
import { isExecutable } from '../../base/system/programs.ts'
import { readStoredFile, readStoredText } from '../../base/text/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { changeRecord, readRecord, type VaultRecord } from '../../core/records/vault-record.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { sentCopyPath } from '../../hub/access/record-rules.ts'
import { serverTime } from '../../vault/index.ts'
import { serviceFiles } from './job-inputs.ts'
import { COPY, type HubCopy } from './model/delivery.ts'
import { filesOfService } from './service-copy.ts'

/** `installed` is what only root can change on the host. */
const SENT: VaultRecord<(HubCopy & { readonly at: number; readonly installed: string }) | undefined> = {
  pathOf: sentCopyPath,
  schema: z.intersection(COPY, z.object({ at: z.number(), installed: z.string() })),
  empty: undefined,
  isLarge: true,
  ifDamaged: () => undefined,
}

/** @throws {CommandError} */
export async function copyOfHub(open: OpenHub, observer: Observer): Promise<HubCopy> {
  const files = [...(await filesOfService(open, observer))]
  return {
    files: files.map(([path, file]) => ({
      path,
      text: readStoredFile(file).toString(),
      isProgram: isExecutable(file),
    })),
    hubFile: relative(open.hub.folder, open.hub.file),
  }
}

/** The settings that are also in the service's unit or login. */
function installedOf({ hub, target }: OpenHub): string {
  const { listen, backup } = target.maintenance ?? {}
  const vault = target.kind === 'remote' ? [target.address, target.otherAddresses, target.namespace] : []
  const folder = backup?.to.startsWith('/') === true ? resolve(backup.to) : backup !== undefined
  return JSON.stringify([relative(hub.folder, hub.file), listen, folder, vault, hub.vault.mount])
}

/** Whether the last invitation's service can take this hub's settings without a new one. @throws {VaultError} */
export async function canFollow(session: Session): Promise<boolean> {
  return (await readRecord(SENT, session)).content?.installed === installedOf(session)
}

/** @throws {VaultError} */
export async function sendCopy(session: Session, copy: HubCopy): Promise<void> {
  const now = await serverTime(session.client, session.signal)
  const installed = installedOf(session)
  await changeRecord(SENT, session, (stored) => ({ ...copy, installed, at: Math.max(now, (stored?.at ?? 0) + 1) }))
}

/** Returns a line for the log if there was a new copy. One that does not load is not kept. @throws {VaultError} */
export async function followSentCopy(session: Session): Promise<string | undefined> {
  const { folder } = session.hub
  const { sentAt } = serviceFiles(folder)
  const read = await unlessDenied(() => readRecord(SENT, session))
  const sent = read === 'hidden' ? undefined : read.content
  if (sent === undefined || sent.installed !== installedOf(session) || sent.at <= Number(readStoredText(sentAt) ?? 0))
    return undefined
  const earlier = sent.files.map(({ path }) => {
    const file = join(folder, path)
    return { path, text: readStoredText(file), isProgram: existsSync(file) && isExecutable(file) }
  })
  let outcome = 'took the settings that the operator has confirmed'
  writeFiles(folder, sent.files)
  try {
    reopenHub(session, 'unchecked')
  } catch (error) {
    writeFiles(folder, earlier)
    outcome = `kept the earlier settings, because the new ones do not load: ${messageOf(error)}`
  }
  writeDurably(sentAt, String(sent.at))
  return outcome
}

function writeFiles(
  folder: string,
  files: readonly { path: string; text: string | undefined; isProgram: boolean }[],
): void {
  for (const { path, text, isProgram } of files) {
    const file = join(folder, path)
    if (text === undefined) rmSync(file, { force: true })
    else {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      writeDurably(file, text)
      chmodSync(file, isProgram ? 0o700 : 0o600)
    }
  }
}
