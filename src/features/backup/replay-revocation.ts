/**
 * Plans how to reapply a logged revocation or removal after a restore. Reuses the steps of the command that first made
 * the change.
 */
import type { Revocation } from '../../core/backups/revocation-events.ts'
import { revokeTokensOf } from '../../core/credentials/secret-ids.ts'
import { type Entry, isLive, titleOf, versionOf } from '../../core/entries/entry.ts'
import { entryNamed, nameOf, type Session } from '../../core/entries/find.ts'
import { requireChangeable } from '../../core/entries/review.ts'
import { copySteps, writeSteps } from '../../core/entries/write.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { AccessStep } from '../../core/runtime/steps.ts'
import { AUTH_MOUNT, isCopy, namePrefix, objectPath, teamFolders } from '../../hub/index.ts'
import { destroySecretId, listSecretIds, readRole, readSecretVersions } from '../../vault/index.ts'
import { groupRemoval } from '../../core/people/group.ts'
import { personRemoval } from '../people/index.ts'
import { revocationSteps } from '../revoke/index.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

/**
 * Returns the steps that repeat a revocation or removal. The list is empty if the target does not exist in the restored
 * Vault. The steps change no files, and nothing outside the hub.
 */
export async function revocationReplaySteps(session: Session, event: Revocation): Promise<AccessStep[]> {
  try {
    return (await stepsOf(session, event)).filter(({ says }) => says.length > 0)
  } catch (error) {
    if (error instanceof CommandError && ['people-unknown', 'people-no-oidc'].includes(error.code)) return []
    throw error
  }
}

async function stepsOf(session: Session, event: Revocation): Promise<AccessStep[]> {
  switch (event.kind) {
    case 'revoked':
      return revocationSteps(session, event.name)
    case 'removed-person':
      return personRemoval(session, event.name)
    case 'removed-group':
      return groupRemoval(session, event.name, event.mount)
    case 'removed-entry':
      return entryRemoval(session, event.name)
    case 'retired-secret-id':
      return retirement(session, event.name, event.accessor)
    case 'renamed-entry':
      return []
  }
}

/**
 * Returns the step that deletes an entry and each team's copy of it. The entry is deleted last, so that a retry can
 * still find it after an interruption.
 */
async function entryRemoval(session: Session, name: string): Promise<AccessStep[]> {
  const entry = await entryNamed(session, name)
  if (entry === undefined || !isLive(entry.stored)) return []
  await requireChangeable(session, entry)
  const copies = await storedCopies(session, entry)
  const undo = commandLine(`restore ${nameOf(session, entry)} ${versionOf(entry)}`)
  const take = async (): Promise<void> => {
    for (const step of copySteps(session, { ...entry, copies }, { kind: 'delete' })) await step()
    await writeSteps(session, entry, { kind: 'delete' }).save()
  }
  return [{ says: [`delete ${titleOf(entry)} (undo with \`${undo}\`)`], take }]
}

/**
 * Searches every team's folder for copies of a removed entry. The entry is no longer in plenum.yaml, so Plenum does not
 * know which teams have a copy.
 */
async function storedCopies({ hub, client, mount, signal }: Session, { kind, id }: Entry): Promise<string[]> {
  const paths = kind === 'secret' ? [] : teamFolders(hub).map((team) => objectPath(hub.vault, kind, id, team))
  const found = await mapBounded(paths, client.pace, async (path) => {
    const stored = await readSecretVersions(client, mount, path, signal)
    return isLive(stored) && isCopy(stored?.customMetadata ?? {}) ? path : []
  })
  return found.flat()
}

async function retirement(session: Session, role: string, accessor: string): Promise<AccessStep[]> {
  const { hub, client, signal } = session
  if (!role.startsWith(namePrefix(hub)) || (await readRole(client, AUTH_MOUNT, role, signal)) === undefined) return []
  const found = (await listSecretIds(client, AUTH_MOUNT, role, signal)).find((one) => one.accessor === accessor)
  if (found === undefined) return []
  const take = async (): Promise<void> => {
    await revokeTokensOf(session, [{ name: role, metadata: found.metadata }])
    const live = await listSecretIds(client, AUTH_MOUNT, role, signal)
    // An earlier step may have revoked the whole role.
    if (!live.some((one) => one.accessor === accessor)) return
    await destroySecretId(client, AUTH_MOUNT, role, accessor, signal)
    if (live.length === 1)
      warn(
        session.observer,
        `role ${role.slice(namePrefix(hub).length)} cannot log in, because it has no secret ID left: the restore removed all secret IDs issued after the backup`,
        `issue a new secret ID with ${plenum('credentials renew ROLE')}, copy it to the role's clients, and restart them. A host that had joined needs a new invitation instead`,
        'credentials-ending',
      )
  }
  return [{ says: ['revoke the secret ID and its tokens'], take }]
}
