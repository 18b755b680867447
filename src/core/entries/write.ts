/**
 * Changes an entry in Vault, and does the same to its copies. Unlike an apply this gets by with the rights of a person,
 * who may patch metadata but not write it, and perhaps not read values.
 *
 * Invariant: every write names the version that was reviewed.
 */
import { unlessDenied } from '../apply/index.ts'
import { copyMarks, type CustomMetadata, isCopy, marksOf, SOURCE } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import {
  deleteSecretVersion,
  patchCustomMetadata,
  patchSecret,
  readSecretVersions,
  type SecretData,
  undeleteSecretVersion,
  VaultError,
  writeCustomMetadata,
  writeSecret,
} from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Entry, isInSync, isLive, titleOf, versionOf } from './entry.ts'
import { nameOf, type Session } from './find.ts'

export type Write =
  | { readonly kind: 'put' | 'patch'; readonly data: SecretData }
  | { readonly kind: 'delete' | 'undelete' | 'none' }

/** Returns the version that is the newest afterwards. @throws {CommandError | VaultError} */
export async function write(
  session: Session,
  entry: Entry,
  how: Write,
  cas: number = versionOf(entry),
): Promise<number> {
  const { client, mount } = session
  const { path } = entry
  if ('data' in how) {
    try {
      const written = await (how.kind === 'put' ? writeSecret : patchSecret)(client, mount, path, how.data, cas)
      if (written !== undefined) return written.version
    } catch (error) {
      if (!(error instanceof VaultError) || error.code !== 'vault-cas-mismatch') throw error
    }
    throw raceLost(session, { ...entry, stored: await readSecretVersions(client, mount, path) })
  }
  await requireUnchanged(session, entry)
  if (how.kind === 'delete') await deleteSecretVersion(client, mount, path, cas)
  if (how.kind === 'undelete') await undeleteSecretVersion(client, mount, path, cas)
  return cas
}

/** Check-and-set does not notice a deletion, and a deletion has no check-and-set. @throws {CommandError | VaultError} */
export async function requireUnchanged(session: Session, entry: Entry): Promise<void> {
  const stored = await readSecretVersions(session.client, session.mount, entry.path)
  if (versionOf({ stored }) !== versionOf(entry) || isLive(stored) !== isLive(entry.stored))
    throw raceLost(session, { ...entry, stored })
}

export function raceLost(session: Session, now: Entry): CommandError {
  const what = isLive(now.stored)
    ? `${visible(now.stored?.versions.at(-1)?.createdBy ?? 'somebody')} wrote version ${versionOf(now)} of`
    : 'somebody deleted'
  return new CommandError('entry-race', `${what} ${titleOf(now)} meanwhile, so nothing was saved`, {
    hint: `\`plenum show ${nameOf(session, now)}\` shows it; another try puts your change on top`,
  })
}

/** The marks of an entry that gets its first value. One that only Vault has is never deleted for want of a declaration. */
export function firstMarks({ hub }: Session, { project = '', declared }: Entry): CustomMetadata {
  const marks = marksOf({ hub: hub.name, project, owner: hub.projects.find(({ name }) => name === project)?.owner })
  return declared?.external === false ? marks : { ...marks, [SOURCE]: 'command' }
}

/** Makes `marks` the whole custom metadata. People may only patch them, and pipelines may only write them. */
export async function mark({ client, mount }: Session, { path, stored }: Entry, marks: CustomMetadata): Promise<void> {
  const before = stored?.customMetadata ?? {}
  const changed = Object.keys({ ...before, ...marks }).filter((key) => before[key] !== marks[key])
  if (changed.length === 0) return
  const patch = Object.fromEntries(changed.map((key) => [key, marks[key] ?? null]))
  if ((await unlessDenied(() => patchCustomMetadata(client, mount, path, patch))) === 'hidden')
    await writeCustomMetadata(client, mount, path, marks)
}

/** One step for each copy, so that one that fails holds up no other. */
export function copySteps(session: Session, entry: Entry, how: Write): (() => Promise<void>)[] {
  const { hub, client, mount } = session
  return (how.kind === 'none' ? [] : (entry.copies ?? [])).map((path) => async () => {
    const stored = await readSecretVersions(client, mount, path)
    const copy = { ...entry, path, stored }
    const isOurs = stored !== undefined && isCopy(stored.customMetadata) && isInSync(stored)
    const isFree = !isLive(stored) && (how.kind === 'put' || how.kind === 'delete')
    if (!isOurs && !isFree)
      throw new CommandError('entry-unfinished', `the copy at ${path} is missing, or somebody else wrote it`)
    if (how.kind !== 'delete')
      await mark(session, copy, copyMarks(hub.name, entry.path, await write(session, copy, how)))
    // Whoever reads a folder can ask for older versions, which often have the same password.
    else if (isOurs)
      await deleteSecretVersion(
        client,
        mount,
        path,
        stored.versions.map(({ version }) => version),
      )
  })
}
