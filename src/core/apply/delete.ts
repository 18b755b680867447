/**
 * Deletes entries, policies and roles that plenum.yaml no longer declares.
 *
 * For an entry, Plenum soft-deletes the version that it read while planning. The metadata and older versions remain,
 * and `undelete` restores the entry. A team's copy of a shared entry is the exception: all of its versions are removed.
 *
 * Policies and roles have no versions. Before deleting a policy or role, Plenum checks again that it manages that
 * object.
 */
import { hasDenial, type Hub, namePrefix, parseRoleLocation } from '../../hub/index.ts'
import { type Change, idOf, type ResourceKind } from '../plan/index.ts'
import { againAfterLostAnswer, deleteRole, readRole, type VaultClient } from '../../vault/index.ts'
import { type KvMount, remove } from '../store/index.ts'
import { entryFoldersOf } from './locate.ts'
import { isMarkedPolicy, policiesOfRole } from './read-access.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'
import { changePolicies } from './write-policy.ts'

interface Deleter {
  readonly client: VaultClient
  readonly hub: Hub
  readonly kv: KvMount
}

/** Deletes one object. Never rejects: errors are returned in the outcome. */
export async function deleteObject(change: Change, deleter: Deleter): Promise<Outcome> {
  try {
    return await DELETE[change.kind](change, deleter)
  } catch (error) {
    return failed(error)
  }
}

async function deleteMarkedPolicy({ address }: Change, { client, hub }: Deleter): Promise<Outcome> {
  const left = await changePolicies({ client, hub }, (edit) =>
    edit(idOf(address), (text) => (isMarkedPolicy(hub, text ?? '') && !hasDenial(text) ? undefined : text)),
  )
  return left === undefined ? { status: 'applied' } : DRIFTED_MEANWHILE
}

async function deleteOwnRole({ address }: Change, { client, hub }: Deleter): Promise<Outcome> {
  const { mount, name } = parseRoleLocation(idOf(address))
  const settings = await readRole(client, mount, name)
  if (settings === undefined) return { status: 'applied' }
  if (!policiesOfRole(settings).every((policy) => policy.startsWith(namePrefix(hub)))) return DRIFTED_MEANWHILE
  await deleteRole(client, mount, name)
  return { status: 'applied' }
}

async function deleteEntry(change: Change, { kv, hub }: Deleter): Promise<Outcome> {
  const { cas, place } = change
  const path = deletedPath(hub, change)
  // When a team's copy of a shared entry is no longer needed, remove all of its versions. Otherwise, the team could
  // still read an older version, whose password is often still valid.
  await remove(kv, { path, version: cas }, place?.kind === 'surplus' ? 'all' : 'newest')
  return { status: 'applied', version: cas }
}

/** A safeguard in case a plan ever asks to delete a mount. The mount is kept, because other applications may use it. */
async function keepMount(): Promise<Outcome> {
  return { status: 'skipped', reason: 'mounts and auth methods are never deleted' }
}

const DELETE: Readonly<Record<ResourceKind, (change: Change, deleter: Deleter) => Promise<Outcome>>> = {
  mount: keepMount,
  auth: keepMount,
  policy: deleteMarkedPolicy,
  role: (...call) => againAfterLostAnswer(() => deleteOwnRole(...call)),
  connection: deleteEntry,
  variable: deleteEntry,
  secret: deleteEntry,
}

export function deletedPath(hub: Hub, { kind, address, place }: Change): string {
  return place?.path ?? `${entryFoldersOf(hub).find((one) => one.kind === kind)?.folder ?? ''}/${idOf(address)}`
}
