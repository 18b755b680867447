/**
 * Selects the connections to test and reads them from Vault. The tests always connect with the values from Vault. The
 * values in plenum.yaml are used only for comparison.
 */
import { providerOf, type ReadConnection, readStoredConnection } from '../../airflow/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError, describeFailure, usageError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { isSame, type Values } from '../../core/entries/content.ts'
import { declaredEntry, type Entry, isLive, titleOf, undeclaredEntry } from '../../core/entries/entry.ts'
import { entryNamed, findEntry, entryMissingError, nameOf, type Session } from '../../core/entries/find.ts'
import { surveyWithCopies } from '../../core/entries/inventory.ts'
import { resolveOne } from '../../core/entries/sources.ts'
import { centralReader, fieldsOf, lookupFoldersOf, pathsOfObject, readerOfProject, URI_FIELD } from '../../hub/index.ts'
import { readSecret, readSecretVersions, type SecretData } from '../../vault/index.ts'
import { failed, untested, type Verdict } from './model/result.ts'
import { type Subject, subjectOf } from './model/subject.ts'
import { denied } from '../../core/entries/refusals.ts'
import { isSharedWith, projectReading } from '../../core/entries/team-copies.ts'
import { fieldsKeptByRule } from '../../hub/rotation-methods.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Selection {
  /** The IDs of the connections to test. Default: every connection visible to the user. */
  readonly ids?: readonly string[] | undefined
  readonly project?: string | undefined
  /** Selects the single connection at this path (relative to the mount), instead of using `ids` and `project`. */
  readonly path?: string | undefined
}

export interface FoundConnection {
  readonly entry: Entry
  readonly connection: ReadConnection
  readonly subject: Subject
  readonly differs: readonly string[]
  /** True if the values are not Vault's, so that Airflow cannot look them up. */
  readonly isCandidate?: true
}

export type Lookup = FoundConnection | { readonly entry: Entry; readonly verdict: Verdict }

/**
 * Reads the selected connections from Vault.
 * @throws {CommandError | VaultError} if an ID is not one of the hub's connections.
 */
export async function lookUpConnections(session: Session, { ids, project, path }: Selection): Promise<Lookup[]> {
  if (path !== undefined) {
    const entry = await connectionAt(session, path)
    if (entry !== undefined) return [await read(session, entry)]
    throw new CommandError(
      'entry-unknown',
      `no connection found at ${visible(path)} in ${session.environment}, or you do not have access to it`,
    )
  }
  const { pace } = session.client
  const entries =
    ids === undefined
      ? (await surveyWithCopies(session)).entries.filter(
          ({ kind, declared, stored }) => kind === 'connection' && (declared !== undefined || isLive(stored)),
        )
      : await mapBounded([...new Set(ids)], pace, (id) => connectionNamed(session, id, project))
  const isOutside = ({ project: owner, declared }: Entry): boolean =>
    project !== undefined &&
    owner !== project &&
    !(ids !== undefined && declared !== undefined && isSharedWith(declared, project))
  const outside = ids === undefined ? undefined : entries.find(isOutside)
  if (outside !== undefined) throw usageError(`${titleOf(outside)} is not in project ${project}`, 'remove --project')
  return mapBounded(
    entries.filter((entry) => !isOutside(entry)),
    pace,
    (entry) => read(session, entry),
  )
}

async function connectionAt({ hub, client, mount, signal }: Session, path: string): Promise<Entry | undefined> {
  if (path.split('/').some((part) => ['', '.', '..'].includes(part))) return undefined
  const stored = await unlessDenied(() => readSecretVersions(client, mount, path, signal))
  if (stored === 'hidden') return undefined
  const declared = hub.entries.find((one) => one.path === path)
  const [entry] = declared ? [declaredEntry(declared, stored)] : stored ? undeclaredEntry(hub, path, stored) : []
  return entry?.kind === 'connection' ? entry : undefined
}

async function connectionNamed(session: Session, name: string, project: string | undefined): Promise<Entry> {
  const { hub } = session
  // Several teams may have a connection with this ID, so try the project's own path first.
  if (project !== undefined && hub.teams === 'apart') {
    const own = await connectionAt(session, pathsOfObject(hub, 'connection', { id: name, project }).path)
    if (own !== undefined && isLive(own.stored)) return own
  }
  const entry =
    (await entryNamed(session, `connection:${name}`, 'or-copy')) ?? (await findEntry(session, name, 'or-copy'))
  if (entry.kind === 'connection') return entry
  throw usageError(
    `${titleOf(entry)} is not a connection`,
    `only connections can be tested; run ${plenum('verify')} to check that other entries can be read`,
  )
}

async function read(session: Session, entry: Entry): Promise<Lookup> {
  const { hub, client, mount, signal } = session
  const failure = (message: string, hint?: string): Lookup => ({ entry, verdict: failed('lookup', message, hint) })
  const secret = await unlessDenied(() => readSecret(client, mount, entry.path, { signal }))
  if (secret === 'hidden') {
    const hint = describeFailure(await denied(session, entry, 'read')).problems[0]?.hint
    return { entry, verdict: untested("you do not have permission to read this connection's values", hint) }
  }
  if (secret.kind !== 'found') {
    const { message, hint } = entryMissingError(session, entry)
    const isNew = entry.stored === undefined && entry.declared?.external === false
    return failure(isNew ? 'declared in plenum.yaml, but not applied to Vault yet' : message, hint)
  }
  const why = `run ${plenum(`why ${nameOf(session, entry)}`)} to trace the lookup`
  const project = projectReading(hub, entry)
  const reader = project === undefined ? centralReader(hub) : readerOfProject(hub, project)
  if (!lookupFoldersOf(hub, reader, 'connection').some((folder) => `${folder}/${entry.id}` === entry.path))
    return failure('the connection is stored at a path that Airflow does not read', why)
  const found = connectionIn(session, entry, secret.data, why)
  return 'verdict' in found
    ? found
    : { ...found, differs: differingFields(session, entry, fieldsOf(entry, secret.data)) }
}

/** Interprets an entry's data as Airflow does. `why` is the hint if Airflow cannot read it. */
export function connectionIn({ hub }: Session, entry: Entry, data: SecretData, why?: string): Lookup {
  const failure = (message: string, hint?: string): Lookup => ({ entry, verdict: failed('lookup', message, hint) })
  const reading = readStoredConnection(entry.id, data, providerOf(hub.airflow.provider).generation)
  if (reading.kind !== 'connection')
    return failure(
      `Airflow cannot read the connection${reading.kind === 'lost' ? `: ${visible(reading.reason)}` : ''}`,
      why,
    )
  const subject = subjectOf(reading.connection, entry.declared?.test)
  if (subject.type === '') return failure('the connection has no conn_type, so Airflow cannot choose a hook')
  if (subject.test.path !== undefined && subject.type !== 'http')
    return { entry, verdict: failed('settings', 'test.path requires a connection of type http', 'use test.call') }
  return { entry, connection: reading.connection, subject, differs: [] }
}

/**
 * Returns the fields that differ between plenum.yaml and Vault. Fields whose source is unavailable on this machine are
 * skipped.
 */
function differingFields(session: Session, { declared }: Entry, stored: Values): string[] {
  if (declared === undefined || declared.external) return []
  const uri = declared.fields.has(URI_FIELD) ? resolveOne(session, declared, URI_FIELD) : undefined
  const names = new Set([...declared.fields.keys(), ...(uri?.keys() ?? []), ...stored.keys()])
  return [...names].filter((name) => {
    if (name === URI_FIELD || name === 'description' || fieldsKeptByRule(declared).includes(name)) return false
    const resolved = resolveOne(session, declared, name)
    if (resolved === undefined) return false
    const wanted = resolved.get(name)
    if (wanted !== undefined)
      return wanted.kind === 'value' ? !isSame(wanted.value, stored.get(name)) : !stored.has(name)
    // A key counts as declared if its parent mapping is declared. For example, `extra: { file: extra.json }` covers
    // `extra.token`.
    return stored.has(name) && ![...declared.fields.keys()].some((outer) => name.startsWith(`${outer}.`))
  })
}
