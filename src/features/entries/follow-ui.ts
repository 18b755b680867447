/**
 * Updates plenum.yaml after a user adds, removes or restores an entry in a local web UI. The browser changes Vault
 * first and then requests this update.
 *
 * Invariant: a declaration is added or removed only if it consists of just `external: true`. The token needs permission
 * to write the entry and to see the entry's project. No values are read, written or deleted.
 */
import { checkConnectionId, checkVariableKey } from '../../airflow/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { capabilitiesOn } from '../../core/apply/index.ts'
import { writtenPlaces } from '../../core/entries/declarations.ts'
import { declaredEntry, type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { inSession, entryMissingError, type Session } from '../../core/entries/find.ts'
import { denied } from '../../core/entries/refusals.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { catalogPath, vaultNameOf, writtenAt, namePrefix } from '../../hub/index.ts'
import type { DeclarationRequest, DeclarationResponse } from '../../hub/formats/ui-format.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { pathsOfNew } from './add.ts'
import { declareIn } from './declare.ts'
import { hasSavedDeclaration, removeIn } from './remove.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { serveAdded } from './serve-added.ts'

type Owned = Entry & { readonly project: string; readonly isSetting?: boolean | undefined }

/** @throws {CommandError | ProblemsError | VaultError} */
export function followUi(
  hub: OpenHub,
  { change, entries: named, isDryRun }: DeclarationRequest,
  options: OperationOptions,
): Promise<DeclarationResponse> {
  return inSession(hub, options, 'change', async (session) => {
    const entries: Owned[] = []
    for (const one of named)
      entries.push({
        ...(await writableEntry(session, one, change === 'remove' ? 'delete' : 'data')),
        isSetting: one.isSetting,
      })
    if (change === 'remove') return undeclare(session, entries, isDryRun)
    const absent = isDryRun ? undefined : entries.find(({ stored }) => !isLive(stored))
    if (absent !== undefined) throw entryMissingError(session, absent)
    const wanted = entries.filter(
      (entry) => entry.declared === undefined && (change === 'add' || hasSavedDeclaration(session, entry)),
    )
    const { files, notes } = await declareIn(session, wanted, async () => !isDryRun)
    if (!wanted.some(isEnvVarEntry)) return { files, notes }
    const [unfinished] = !isDryRun && (await mayServe(session)) ? await serveAdded(session) : []
    if (unfinished !== undefined) throw new CommandError('entry-unfinished', unfinished)
    return { files, notes: [...notes, 'then restart Airflow'] }
  })
}

/** A local Vault gets the change at once, as with `plenum set`, if the user's token may write its policies. */
async function mayServe({ hub, target, client, signal }: Session): Promise<boolean> {
  if (target.kind === 'remote') return false
  const path = `sys/policies/acl/${namePrefix(hub)}airflow`
  return (await capabilitiesOn(client, [path], signal))(path, 'update') === true
}

async function writableEntry(
  session: Session,
  { kind, id, project }: DeclarationRequest['entries'][number],
  api: 'data' | 'delete',
): Promise<Owned> {
  const { hub, client, mount, signal } = session
  requireProject(hub, project)
  const finding = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  if (finding?.severity === 'error' || (kind === 'secret' && !id.startsWith(`${project}/`)))
    throw usageError('invalid id', 'use letters, digits, "_", "." and "-"')
  const paths = pathsOfNew(hub, { kind, id, project })
  const own = `${mount}/${api}/${paths.path}`
  const catalog = `${mount}/data/${catalogPath(hub.name, vaultNameOf(hub, project))}`
  const may = await capabilitiesOn(client, [own, catalog], signal)
  if (may(own, 'create', 'update') !== true || may(catalog, 'read') !== true)
    throw await denied(session, { kind, id, project }, 'write')
  const stored = await readSecretVersions(client, mount, paths.path, signal)
  const declared = hub.entries.find(({ path }) => path === paths.path)
  if (declared !== undefined) return { ...declaredEntry(declared, stored), project: declared.project }
  return { kind, id, project, ...paths, declared, stored }
}

async function undeclare(first: Session, entries: readonly Owned[], isDryRun: boolean): Promise<DeclarationResponse> {
  const files = new Set<string>()
  const notes = new Set<string>()
  let session = first
  for (const entry of entries.filter(({ declared, stored }) => declared !== undefined && stored !== undefined)) {
    if (!isPlainExternal(session, entry)) {
      notes.add(
        `${titleOf(entry)} is still declared, because its declaration has other settings besides \`external: true\`; run ${plenum('remove')} to remove it`,
      )
      continue
    }
    if (!isDryRun && isLive(entry.stored))
      throw new CommandError('entry-race', `${titleOf(entry)} still exists in Vault, so its declaration was kept`)
    const removed = await removeIn(session, entry, { ...session, approve: async () => !isDryRun })
    for (const file of removed.files) files.add(file)
    for (const note of [...removed.notes, ...removed.unfinished]) notes.add(note)
    if (!isDryRun) session = { ...session, ...reopenHub(session, 'unchecked') }
  }
  return { files: [...files], notes: [...notes] }
}

function isPlainExternal(session: Session, { declared }: Entry): boolean {
  const edits = new FileEdits(session)
  const [place, override] = declared === undefined ? [] : writtenPlaces(session, edits, declared)
  if (place === undefined || override !== undefined) return false
  const written = JSON.stringify(writtenAt(edits.text(place.file), place.keys))
  return written === '{"external":true}' || written === '{"external":true,"setting":true}'
}
