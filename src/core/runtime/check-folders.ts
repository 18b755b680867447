/**
 * Refuses folders that belong to another hub, because a hub's roles read whole folders.
 *
 * A hub's `operator` policy names its folders. A token that may not read other hubs' policies still sees the marks on
 * their entries.
 */
import { existsSync } from 'node:fs'
import { mapBounded } from '../../base/concurrency/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { foldersOf, mountedFolders, operatorFolders } from '../../hub/access/access-policies.ts'
import { environmentPath } from '../../hub/access/record-rules.ts'
import { declaredName, HUB, isMarked, operatorName } from '../../hub/index.ts'
import { ignoring } from '../../vault/errors.ts'
import {
  listAllSecrets,
  listPolicies,
  readMetadata,
  readPolicy,
  readSecretVersions,
  type VaultClient,
} from '../../vault/index.ts'
import { isMarkedPolicy } from '../apply/read-access.ts'
import { unlessDenied } from '../apply/unreadable.ts'
import type { Endpoint } from './endpoint-type.ts'
import type { OpenHub } from './open-hub.ts'

/** How many entries of each folder are checked for marks. A hub marks every entry that it writes. */
const SAMPLE = 10

interface Session extends OpenHub {
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly signal?: AbortSignal | undefined
}

interface Grant {
  readonly hub: string
  readonly folders: readonly string[]
}

export interface FolderCheck {
  /** False if the token may not read every hub's policy. */
  readonly isComplete: boolean
  /** The folders that Vault grants to a hub of this name, if they are not the declared ones. */
  readonly former: readonly string[] | undefined
}

/** `isNew` says that the hub was never applied with these folders. @throws {CommandError | VaultError} */
export async function checkFolders(session: Session, isNew: boolean): Promise<FolderCheck> {
  const { hub } = session
  const declared = mountedFolders(hub)
  const { grants, isComplete } = await readGrants(session)
  const own = grants.find((one) => one.hub === hub.name)?.folders
  for (const other of grants.filter((one) => isOtherHub(session, one.hub))) {
    const shared = declared.find((folder) => other.folders.some((one) => overlap(folder, one)))
    if (shared === undefined) continue
    if (!own?.includes(shared) || !(await isOlderThan(session, other.hub))) throw taken(session, shared, other.hub)
  }
  if (isNew) await checkMarks(session)
  return { isComplete, former: own?.some((folder) => !declared.includes(folder)) ? own : undefined }
}

async function readGrants({ client, signal }: Session): Promise<{ grants: Grant[]; isComplete: boolean }> {
  const listed = await unlessDenied(() => listPolicies(client, signal))
  if (listed === 'hidden') return { grants: [], isComplete: false }
  const names = listed.flatMap((policy) => /^plenum-(.+)-operator$/.exec(policy)?.[1] ?? [])
  const read = await mapBounded(names, client.pace, async (name) => {
    const policy = await unlessDenied(() => readPolicy(client, operatorName({ name }), signal))
    return { name, policy: policy ?? '' }
  })
  return {
    grants: read
      .filter((one) => isMarkedPolicy(one, one.policy))
      .map(({ name, policy }) => ({ hub: name, folders: operatorFolders(policy) })),
    isComplete: read.every(({ policy }) => policy !== 'hidden'),
  }
}

async function checkMarks(session: Session): Promise<void> {
  const { hub, client, signal } = session
  const { mount } = hub.vault
  const unseen = ignoring('vault-denied', 'vault-not-found')
  for (const folder of foldersOf(hub)) {
    const names = await listAllSecrets(client, mount, folder, { concurrency: client.pace, signal }).catch(unseen)
    await mapBounded(names?.slice(0, SAMPLE) ?? [], client.pace, async (name) => {
      const marks = (await readMetadata(client, mount, `${folder}/${name}`, signal).catch(unseen))?.customMetadata ?? {}
      const other = isMarked(marks) ? marks[HUB] : undefined
      if (other !== undefined && isOtherHub(session, other)) throw taken(session, `${mount}/${folder}`, other)
    })
  }
}

/** If two hubs already share a folder, it belongs to the one that recorded its environment first. */
async function isOlderThan({ hub, client, signal }: Session, other: string): Promise<boolean> {
  const since = async (name: string): Promise<number | undefined> => {
    const path = environmentPath({ name })
    const record = await readSecretVersions(client, hub.vault.mount, path, signal).catch(ignoring('vault-denied'))
    return record?.createdAt ?? record?.versions[0]?.createdAt
  }
  const [own, others] = await Promise.all([since(hub.name), since(other)])
  return own !== undefined && others !== undefined && own < others
}

function isOtherHub({ hub, renamedFrom }: Session, name: string): boolean {
  return name !== hub.name && name !== renamedFrom
}

function overlap(a: string, b: string): boolean {
  return `${a}/`.startsWith(`${b}/`) || `${b}/`.startsWith(`${a}/`)
}

function taken(session: Session, folder: string, other: string): CommandError {
  const name = declaredName(session.hub)
  // Unlike the top-level `vault`, a prefix leaves the other environments' entries where they are.
  const prefix = [name, session.hub.prefix ?? []].flat().join('_').replaceAll(/\W/g, '_')
  const first = existsSync(session.hub.file) ? '' : `run ${plenum('init')}, then `
  const rename = plenum(`apply --renamed-from ${visible(other)} --overwrite`, session.environment)
  return new CommandError(
    'folders-taken',
    `${folder} overlaps with the folders of hub ${visible(other)} in the Vault at ${session.endpoint.address}`,
    {
      hint: `${first}give this hub its own folders: set  prefix: ${prefix}  under environments.${session.environment}.vault in plenum.yaml\nif you renamed that hub to ${name}, run ${rename}`,
    },
  )
}
