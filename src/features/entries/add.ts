/**
 * Adds a connection, a variable or a service secret. As after an import, only Vault has its values, and its project declares it as
 * `external`: so each environment can have its own, and the web page can edit them.
 */
import {
  assembleData,
  type DeclaredEntry,
  flattenData,
  type Hub,
  newIdsOf,
  objectIn,
  optionKey,
  pathsOfObject,
} from '../../hub/index.ts'
import { readConnectionText } from '../../hub/connection-text.ts'
import { misspeltType } from '../../hub/value-problems.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { badValue, inStoredForm } from '../../core/entries/change-fields.ts'
import { type Values, withChanges } from '../../core/entries/content.ts'
import { declareExternal, requireNotLeftOut } from '../../core/entries/declarations.ts'
import { type Entry, isLive, type Kind } from '../../core/entries/entry.ts'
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
import { copySteps, firstMarks, withFieldNames, writeSteps } from '../../core/entries/write.ts'
import { roleFor } from '../../core/entries/refusals.ts'

export interface NewEntry {
  readonly kind: Kind
  /** For a secret: `NAME` or `PROJECT/NAME`. */
  readonly id: string
  /**
   * Default: the one that declares it, the only one, or the one that the id names as `project_<name>_`. A hub without
   * projects gets its first one, by default with the hub's name.
   */
  readonly project?: string | undefined
  /**
   * A variable's text, a connection as URI or JSON, or a secret's fields as JSON. A function is called once the id is
   * known to be free.
   */
  readonly value: Sensitive<string> | (() => Promise<Sensitive<string>>)
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function addEntry(hub: OpenHub, asked: NewEntry, options: ChangeOptions): Promise<EntryChanged> {
  return inSession(hub, options, 'add', async (session) => {
    const { kind, id, project: given, value } = asked.kind === 'secret' ? withProject(hub.hub, asked) : asked
    const known = await requireFree(session, kind, id)
    const declared = known?.declared
    const project = given ?? declared?.project ?? projectFor(hub.hub, id)
    if (hub.hub.projects.length > 0) requireProject(hub.hub, project)
    if (known !== undefined && declared !== undefined && (!declared.external || declared.project !== project))
      throw taken(session, known)
    const entry = await freePlace(session, {
      kind,
      id,
      project,
      declared,
      stored: undefined,
      ...pathsOfNew(hub.hub, declared ?? { kind, id, project }),
    })
    const edits = new FileEdits(session)
    if (declared === undefined) declareExternal(session, edits, { kind, id, project })
    // The rules of plenum.yaml are checked before anybody types a value.
    edits.result()
    const text = typeof value === 'function' ? await value() : value
    const fields = withChanges(new Map(), inStoredForm(entry, FIELDS_OF[kind](id, text)))
    const how = withFieldNames({ kind: 'put', data: assembleData(kind, fields) })
    const { save, mark } = writeSteps(session, entry, how)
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
        save,
        finish: () => [() => mark(firstMarks(session, entry)), ...copySteps(session, entry, how)],
      },
      options,
    )
  })
}

export function pathsOfNew(
  hub: Hub,
  entry: Pick<DeclaredEntry, 'kind' | 'id' | 'project'>,
): Pick<Entry, 'path' | 'copies'> {
  const { kind, id } = entry
  return kind === 'secret' ? { path: `${hub.vault.projects}/${optionKey(hub, id)}` } : pathsOfObject(hub, kind, entry)
}

/** Returns the entry with the deleted versions that its path has. @throws {CommandError | VaultError} */
export async function freePlace(session: Session, entry: Entry): Promise<Entry> {
  const { hub, client, mount, signal } = session
  requireNotLeftOut(session, entry)
  try {
    await requireChangeable(session, entry)
  } catch (cause) {
    const prefix = entry.kind === 'secret' ? '' : (newIdsOf(hub, entry.project ?? '') ?? '')
    if (!(cause instanceof CommandError) || cause.code !== 'entry-denied' || entry.id.startsWith(prefix)) throw cause
    const hasRole = (await roleFor(session, entry.project, 'write')) !== undefined
    const next = hasRole ? "use such an id, or ask the hub's operator to add this one" : cause.hint
    throw new CommandError(cause.code, cause.message, {
      hint: `the people of a project may add ids that begin with ${prefix}\n${next}`,
      cause,
    })
  }
  const found = { ...entry, stored: await readSecretVersions(client, mount, entry.path, signal) }
  if (isLive(found.stored)) throw taken(session, found)
  return found
}

/** The id of a secret begins with its project. @throws {CommandError} */
function withProject(hub: Hub, secret: NewEntry): NewEntry {
  const [, named, name = ''] = /^(?:([^/]*)\/)?(.*)$/s.exec(secret.id) ?? []
  if (named !== undefined && secret.project !== undefined && named !== secret.project)
    throw wrongCall('the id and --project name different projects', 'give only one of them')
  const project = named ?? secret.project ?? projectFor(hub, name)
  return { ...secret, id: `${project}/${name}`, project }
}

const FIELDS_OF: Readonly<Record<Kind, (id: string, text: Sensitive<string>) => Values>> = {
  connection: connectionFields,
  variable: (_, text) => new Map([['value', text]]),
  secret: (_, text) => secretFields(text),
}

/** @throws {CommandError} */
function secretFields(text: Sensitive<string>): Values {
  const data = objectIn(text.reveal()) ?? {}
  const fields = Object.entries(data)
  if (fields.length > 0 && fields.every(([name, value]) => name !== '' && value !== '' && value !== null))
    return flattenData('secret', sensitive(data))
  throw badValue(
    'expected a JSON object with at least one field, and a value for each',
    'for example {"api_key": "…"}; to give a single value as it is, add --field NAME',
  )
}

/** @throws {CommandError} */
function connectionFields(id: string, text: Sensitive<string>): Values {
  const reading = readConnectionText(id, text)
  if ('problem' in reading) throw badValue(reading.problem, reading.hint)
  return reading.fields
}

function projectFor(hub: Hub, id: string): string {
  const names = hub.projects.map(({ name }) => name)
  if (names.length === 0) return hub.name.replace(/[.-]+$/, '')
  const [only, ...more] =
    names.length === 1 ? names : names.filter((name) => id.startsWith(`project_${name.replaceAll(/[.-]/g, '_')}_`))
  if (only !== undefined && more.length === 0) return only
  throw wrongCall(`${id} needs a project`, `add --project with one of ${names.join(', ')}`)
}
