/**
 * Deletes what the hub no longer declares. Of an original only the version that the plan saw is deleted, and softly: the
 * metadata and the older versions stay, and `undelete` brings the version back. Policies and roles have no versions, so
 * it is checked once more that they are still Plenum's.
 */
import { hasDenial, type Hub, namePrefix, rolePlaceOf } from '../../hub/index.ts'
import { type Change, idOf, type ResourceKind } from '../plan/index.ts'
import {
  againAfterLostAnswer,
  deletePolicy,
  deleteRole,
  deleteSecretVersion,
  readPolicy,
  readRole,
  readSecretVersions,
  type VaultClient,
} from '../../vault/index.ts'
import { placesOf } from './locate.ts'
import { isMarkedPolicy, policiesOfRole } from './read-access.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'

interface Deleter {
  readonly client: VaultClient
  readonly hub: Hub
}

/** Never rejects. */
export async function deleteObject(change: Change, deleter: Deleter): Promise<Outcome> {
  try {
    return await againAfterLostAnswer(() => DELETE[change.kind](change, deleter))
  } catch (error) {
    return failed(error)
  }
}

async function deleteMarkedPolicy({ address }: Change, { client, hub }: Deleter): Promise<Outcome> {
  const name = idOf(address)
  const text = await readPolicy(client, name)
  if (text === undefined) return { status: 'applied' }
  if (!isMarkedPolicy(hub, text) || hasDenial(text)) return DRIFTED_MEANWHILE
  await deletePolicy(client, name)
  return { status: 'applied' }
}

async function deleteOwnRole({ address }: Change, { client, hub }: Deleter): Promise<Outcome> {
  const { mount, name } = rolePlaceOf(idOf(address))
  const settings = await readRole(client, mount, name)
  if (settings === undefined) return { status: 'applied' }
  if (!policiesOfRole(settings).every((policy) => policy.startsWith(namePrefix(hub)))) return DRIFTED_MEANWHILE
  await deleteRole(client, mount, name)
  return { status: 'applied' }
}

async function deleteEntry({ kind, address, cas, place }: Change, { client, hub }: Deleter): Promise<Outcome> {
  const path = place?.path ?? `${placesOf(hub).find((one) => one.kind === kind)?.folder ?? ''}/${idOf(address)}`
  const { mount } = hub.vault
  const metadata = await readSecretVersions(client, mount, path)
  if (metadata === undefined) return { status: 'applied' }
  if (metadata.currentVersion !== cas) return DRIFTED_MEANWHILE
  // Whoever reads a folder can ask for older versions, which often have the same password.
  const versions = place?.kind === 'surplus' ? metadata.versions.map(({ version }) => version) : cas
  await deleteSecretVersion(client, mount, path, versions)
  return { status: 'applied', version: cas }
}

/** Keeps the mount, as others may use it. No plan asks to delete one. */
async function keepMount(): Promise<Outcome> {
  return { status: 'skipped', reason: 'mounts and auth methods are never deleted' }
}

const DELETE: Readonly<Record<ResourceKind, (change: Change, deleter: Deleter) => Promise<Outcome>>> = {
  mount: keepMount,
  auth: keepMount,
  policy: deleteMarkedPolicy,
  role: deleteOwnRole,
  connection: deleteEntry,
  variable: deleteEntry,
  secret: deleteEntry,
}
