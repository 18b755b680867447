/**
 * Moves or copies an entry to another path.
 *
 * Invariant: wherever this is interrupted, the entry has an original, and the next plan finishes the work. The target
 * is marked as a copy before it gets data. A move then makes the target the original, and only then the source a copy.
 */
import { copyMarks, type Hub, isCopy, movedMarks, writtenVersion } from '../../hub/index.ts'
import type { ChangePlace } from '../plan/index.ts'
import { fingerprint, fingerprintKey } from '../../base/sensitive/index.ts'
import {
  againAfterLostAnswer,
  readSecret,
  readSecretVersions,
  readVersions,
  type SecretData,
  type SecretRead,
  type VaultClient,
  VaultError,
  writeCustomMetadata,
  writeSecret,
} from '../../vault/index.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'

interface PlaceWriter {
  readonly client: VaultClient
  readonly hub: Hub
  /** Whether a new path gets the older versions too. Other teams get none: nobody has shared those with them. */
  readonly withHistory: boolean
}

type PlacementChange = Extract<ChangePlace, { readonly from: string }>

/** `cas` is the version that the plan saw at the target. Never rejects. */
export async function writePlace(place: PlacementChange, cas: number, writer: PlaceWriter): Promise<Outcome> {
  try {
    return await copyOrMove(place, cas, writer)
  } catch (error) {
    return error instanceof VaultError && error.code === 'vault-cas-mismatch' ? DRIFTED_MEANWHILE : failed(error)
  }
}

async function copyOrMove(place: PlacementChange, cas: number, writer: PlaceWriter): Promise<Outcome> {
  const { client, hub, withHistory } = writer
  const { path, from } = place
  const mark = (at: string, marks: Readonly<Record<string, string>>): Promise<void> =>
    againAfterLostAnswer(() => writeCustomMetadata(client, hub.vault.mount, at, marks))
  const [source, target] = await Promise.all([read(from, writer), read(path, writer)])
  if (source.kind !== 'found' || (place.kind === 'move' && source.version !== place.version)) return DRIFTED_MEANWHILE
  if ((target.kind === 'absent' ? 0 : target.version) !== cas) return DRIFTED_MEANWHILE

  let version = cas
  if (target.kind !== 'found' || !isSame(source.data, target.data)) {
    const isNew = target.kind !== 'found' || isUnfinished(target.customMetadata)
    const older = withHistory && isNew ? await olderVersions(from, source.version, writer) : []
    if (isNew || !isCopy(target.customMetadata)) await mark(path, copyMarks(hub.name, from, isNew ? undefined : cas))
    for (const data of [...older, source.data])
      version = (await writeSecret(client, hub.vault.mount, path, data, version)).version
  }
  if (place.kind === 'copy') {
    await mark(path, copyMarks(hub.name, from, version))
  } else {
    await mark(path, movedMarks(source.customMetadata, version - source.version))
    await mark(from, copyMarks(hub.name, path, source.version))
  }
  return { status: 'applied', version }
}

function isUnfinished(metadata: Readonly<Record<string, string>>): boolean {
  return isCopy(metadata) && writtenVersion(metadata) === undefined
}

/** The data of the versions before `newest` that can still be read, the oldest first. */
export async function olderVersions(
  path: string,
  newest: number,
  writer: Omit<PlaceWriter, 'withHistory'>,
): Promise<SecretData[]> {
  if (newest === 1) return []
  const known = await readSecretVersions(writer.client, writer.hub.vault.mount, path)
  const before = known?.versions.filter(({ version }) => version < newest) ?? []
  return (await readVersions(writer.client, writer.hub.vault.mount, path, before)).found.map(({ data }) => data)
}

function read(path: string, { client, hub }: Omit<PlaceWriter, 'withHistory'>): Promise<SecretRead> {
  return readSecret(client, hub.vault.mount, path, { exactNumbers: true })
}

function isSame(a: SecretData, b: SecretData): boolean {
  const key = fingerprintKey()
  return fingerprint(a, key) === fingerprint(b, key)
}
