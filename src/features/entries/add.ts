/**
 * Adds a connection or a variable. As after an import, only Vault has its values, and its project declares it as
 * `external`: so each environment can have its own, and the web page can edit them.
 */
import {
  AirflowFormatError,
  type Connection,
  CONNECTION_TYPES,
  nearIds,
  numbersSurvive,
  parseConnectionJson,
  storedConnection,
} from '../../airflow/index.ts'
import {
  assembleData,
  declarationPath,
  flattenData,
  type Hub,
  newIdsOf,
  objectIn,
  type ObjectKind,
  pathsOfObject,
  setValue,
  textOf,
} from '../../hub/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { badValue, inStoredForm } from '../../core/entries/change-fields.ts'
import { type Values, withChanges } from '../../core/entries/content.ts'
import { requireNotLeftOut } from '../../core/entries/declarations.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { inSession, nameOf, requireFree, type Session, taken } from '../../core/entries/find.ts'
import {
  type ChangeOptions,
  type EntryChanged,
  forOtherEnvironments,
  propose,
  requireChangeable,
} from '../../core/entries/review.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import { checkValues } from '../../core/entries/value-checks.ts'
import { fieldsOfUri } from './set.ts'
import { copySteps, firstMarks, mark, write } from '../../core/entries/write.ts'

export interface NewEntry {
  readonly kind: ObjectKind
  readonly id: string
  /** Default: the one that declares it, the only one, or the one that the id names as `project_<name>_`. */
  readonly project?: string | undefined
  /** A variable's text, or a connection as URI or JSON. A function is called once the id is known to be free. */
  readonly value: Sensitive<string> | (() => Promise<Sensitive<string>>)
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function addEntry(
  hub: OpenHub,
  { kind, id, project: given, value }: NewEntry,
  options: ChangeOptions,
): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) => {
    const known = await requireFree(session, kind, id)
    const declared = known?.declared
    const project = given ?? declared?.project ?? projectFor(hub.hub, id)
    requireProject(hub.hub, project)
    if (known !== undefined && declared !== undefined && (!declared.external || declared.project !== project))
      throw taken(session, known)
    const entry = await freePlace(session, {
      kind,
      id,
      project,
      declared,
      stored: undefined,
      ...pathsOfObject(hub.hub, kind, declared ?? { id, project }),
    })
    const edits = new FileEdits(session)
    const { file, keys } = declarationPath(hub.hub, { kind, id, project })
    if (declared === undefined) edits.edit(file, (text) => setValue(text, keys, { external: true }))
    // The rules of plenum.yaml are checked before anybody types a value.
    edits.result()
    const text = typeof value === 'function' ? await value() : value
    const fields = withChanges(
      new Map(),
      inStoredForm(entry, kind === 'variable' ? new Map([['value', text]]) : connectionFields(id, text)),
    )
    const how = { kind: 'put', data: assembleData(kind, fields) } as const
    return propose(
      session,
      {
        action: 'add',
        entry,
        edits,
        fields: [...fields.keys()].map((name) => ({ name, change: 'added', place: null })),
        notes: [
          ...checkValues(entry, new Map(), fields),
          ...misspeltType(typeOf(entry, fields)),
          ...forOtherEnvironments(
            session,
            edits,
            (other) => `${other} lacks it until \`plenum add ${kind} ${id} -e ${other}\``,
          ),
        ],
        undo: `plenum remove ${nameOf(session, entry)}`,
        save: () => write(session, entry, how),
        finish: (version) => [
          () => mark(session, entry, version, firstMarks(session, entry)),
          ...copySteps(session, entry, how),
        ],
      },
      options,
    )
  })
}

/** Returns the entry with the deleted versions that its path has. @throws {CommandError | VaultError} */
export async function freePlace(session: Session, entry: Entry): Promise<Entry> {
  const { hub, client, mount, signal } = session
  requireNotLeftOut(session, entry)
  try {
    await requireChangeable(session, entry)
  } catch (cause) {
    const prefix = newIdsOf(hub, entry.project ?? '') ?? ''
    if (!(cause instanceof CommandError) || cause.code !== 'entry-denied' || entry.id.startsWith(prefix)) throw cause
    throw new CommandError(cause.code, cause.message, {
      hint: `the people of a project may add ids that begin with ${prefix}\n${cause.hint}`,
      cause,
    })
  }
  const found = { ...entry, stored: await readSecretVersions(client, mount, entry.path, signal) }
  if (isLive(found.stored)) throw taken(session, found)
  return found
}

/** Reads a URI or JSON, as Airflow reads `AIRFLOW_CONN_…`. @throws {CommandError} */
function connectionFields(id: string, text: Sensitive<string>): Values {
  if (!text.reveal().trimStart().startsWith('{')) return fieldsOfUri(id, text)
  const connection = readJson(id, text)
  if (connection.connType === '') throw badValue('the connection has no conn_type', 'take generic when no type fits')
  const extra = textOf(sensitive(objectIn(text.reveal())?.['extra'] ?? '')).reveal()
  return flattenData(
    'connection',
    storedConnection(connection).map((data) => (numbersSurvive(extra) ? data : { ...data, extra })),
  )
}

function readJson(id: string, text: Sensitive<string>): Connection {
  try {
    return parseConnectionJson(id, text)
  } catch (error) {
    if (!(error instanceof AirflowFormatError)) throw error
    throw badValue(
      error.message,
      'a connection is like {"conn_type": "postgres", "port": 5432, "extra": {"sslmode": "require"}}',
    )
  }
}

/** This is only a note, because providers have many more types than those with a form. */
function misspeltType(type: string): string[] {
  const [near] = CONNECTION_TYPES.includes(type) ? [] : nearIds(type, CONNECTION_TYPES)
  return near === undefined ? [] : [`Plenum does not know this type: did you mean ${near.id}?`]
}

function projectFor(hub: Hub, id: string): string {
  const names = hub.projects.map(({ name }) => name)
  const [only, ...more] =
    names.length === 1 ? names : names.filter((name) => id.startsWith(`project_${name.replaceAll(/[.-]/g, '_')}_`))
  if (only !== undefined && more.length === 0) return only
  const hint =
    names.length === 0
      ? 'declare one in plenum.yaml first:  projects: { NAME: {} }'
      : `add --project with one of ${names.join(', ')}`
  throw wrongCall(`${id} needs a project`, hint)
}
