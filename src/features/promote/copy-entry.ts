/**
 * Writes one entry of a promotion: the open record, the versions with check-and-set, the copies, and at last the marks.
 *
 * Invariant: the record stays open until every version was read back, so a second run finishes whatever is cut off.
 */
import { unlessDenied } from '../../core/apply/index.ts'
import { syncCopies } from '../../core/store/index.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import type { CustomMetadata } from '../../hub/index.ts'
import {
  againAfterLostAnswer,
  readSecret,
  readSecretVersions,
  type SecretSettings,
  writeCustomMetadata,
  writeSecret,
  writeSecretSettings,
} from '../../vault/index.ts'
import { isSame } from '../../core/entries/content.ts'
import { isLive, versionOf } from '../../core/entries/entry.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { promotedMarks } from './marks.ts'
import type { PlannedEntry } from './plan-entry.ts'
import { recordMark } from './record.ts'
import type { Side } from './side.ts'

/** How many versions Vault keeps unless the entry or its mount says otherwise. */
const DEFAULT_MAX_VERSIONS = 10

/** It does not stop for an interruption, which would leave an old value as the newest. @throws {CommandError | VaultError} */
export async function copyEntry(planned: PlannedEntry, from: string, to: Side): Promise<void> {
  const { source, target, due } = planned
  const { hub, client, mount } = to
  const follows = versionOf(target)
  const isOneWrite =
    target.stored === undefined &&
    due.length === 1 &&
    (target.copies ?? []).length === 0 &&
    source?.stored?.settings === undefined
  if (due.length > 0 && !isOneWrite) await againAfterLostAnswer(() => begin(planned, from, to))
  for (const [index, { data }] of due.entries()) await writeSecret(client, mount, target.path, data, follows + index)
  const left = await syncCopies(kvMount(client, mount), hub.name, target)
  if (left.length > 0)
    throw new CommandError('promotion-unfinished', `somebody else wrote its copy at ${left.join(', ')}`, {
      hint: `\`plenum plan -e ${to.environment}\` shows it`,
    })
  await againAfterLostAnswer(async () => {
    const marks = promotedMarks({ hub, from, source, target }, await readBack(planned, to), follows + due.length)
    await writeCustomMetadata(client, mount, target.path, marks)
  })
}

async function begin(planned: PlannedEntry, from: string, to: Side): Promise<void> {
  const { target, due } = planned
  const { client, mount } = to
  const stored = await readSecretVersions(client, mount, target.path)
  if (versionOf({ stored }) !== versionOf(target) || isLive(stored) !== isLive(target.stored))
    throw changedMeanwhile(to)
  await makeRoom(planned, to)
  const record = { source: Math.max(0, (due[0]?.version ?? 0) - 1), target: versionOf(target), isOpen: true }
  await writeCustomMetadata(client, mount, target.path, { ...stored?.customMetadata, ...recordMark(from, record) })
}

/**
 * A new entry gets the settings of its source. `max_versions` is raised to hold all that is written, and the version
 * before it as the way back. The mount may keep fewer than usual, and only an administrator could read that.
 */
async function makeRoom({ source, target, due }: PlannedEntry, { client, mount }: Side): Promise<void> {
  const isNew = versionOf(target) === 0
  const carried = isNew ? source?.stored?.settings : undefined
  const limit = carried?.maxVersions ?? target.stored?.settings?.maxVersions
  const needed = due.length + (isNew ? 0 : 1)
  const isTight = limit === undefined ? due.length > 1 : limit < needed
  if (carried === undefined && !isTight) return
  const settings: SecretSettings = {
    ...carried,
    ...(isTight ? { maxVersions: Math.max(needed, limit ?? DEFAULT_MAX_VERSIONS) } : {}),
  }
  const written = await unlessDenied(() => writeSecretSettings(client, mount, target.path, settings))
  if (written === 'hidden' && (carried !== undefined || needed > (limit ?? DEFAULT_MAX_VERSIONS)))
    throw new CommandError(
      'promotion-unfinished',
      'this token may not give it the settings that it needs, such as max_versions',
      {
        hint: "promote it with the operator's token",
      },
    )
}

/** Compares each version that was written with the plan. Returns the present custom_metadata. */
async function readBack({ target, due }: PlannedEntry, to: Side): Promise<CustomMetadata> {
  const read = (version?: number) => readSecret(to.client, to.mount, target.path, { version, exactNumbers: true })
  const versions = []
  for (let count = 1; count < due.length; count += 1) versions.push(await read(versionOf(target) + count))
  const newest = await read()
  if (newest.kind !== 'found' || newest.version !== versionOf(target) + due.length) throw changedMeanwhile(to)
  const arrived = [...versions, newest].map((one) => (one.kind === 'found' ? one.data : undefined))
  const wrong = due.find(({ data }, index) => !isSame(data, arrived[index]))
  if (wrong === undefined) return newest.customMetadata
  throw new CommandError(
    'promotion-unfinished',
    `version ${wrong.version} of the source does not read back as it was written`,
    {
      hint: 'the mount may keep fewer versions: see max_versions in its configuration',
    },
  )
}

function changedMeanwhile({ environment }: Side): CommandError {
  return new CommandError('promotion-unfinished', `somebody changed it in ${environment} after the plan was made`, {
    hint: 'run it again for a new plan',
  })
}
