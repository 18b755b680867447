/**
 * Adds a connection, variable or service secret, and declares it in plenum.yaml with `external: true`. The values are
 * stored only in Vault, so they can differ between environments and can be edited in the web UI. A comment on the
 * declaration records the connection type and the field names.
 */
import {
  assembleData,
  type DeclaredEntry,
  fieldsOf,
  flattenData,
  type Hub,
  newIdsOf,
  objectIn,
  optionKey,
  pathsOfObject,
} from '../../hub/index.ts'
import { readConnectionText, NO_TYPE } from '../../hub/connection-text.ts'
import { envVarDefining } from '../../hub/env-vars.ts'
import { SNOWFLAKE_PASSWORD, snowflakeKeyAdvice } from '../../airflow/snowflake.ts'
import { hasSnowflakePassword, misspeltType } from '../../hub/value-problems.ts'
import { Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { isKeptInMemory } from '../../core/entries/alert-list.ts'
import { badValue, storedChanges, requireUsable } from '../../core/entries/change-fields.ts'
import { type Values, withChanges } from '../../core/entries/content.ts'
import { declareExternal, requireNotExcluded } from '../../core/entries/declarations.ts'
import { type Entry, isLive, type Kind, titleOf } from '../../core/entries/entry.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { inSession, nameOf, requireFree, type Session, entryExistsError } from '../../core/entries/find.ts'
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
import { recordAdded } from '../../core/entries/shapes.ts'
import { declarationIn } from '../../core/entries/sources.ts'
import type { Shape } from '../../hub/hub.ts'
import { served } from './serve-added.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { defaultProject } from '../../hub/default-project.ts'
import { editsFiles } from '../../core/runtime/visitor.ts'
import { withMarkedCopies } from '../../core/entries/stored-copies.ts'

export interface NewEntry {
  readonly kind: Kind
  /** The entry's id. For a service secret, either `NAME` or `PROJECT/NAME`. */
  readonly id: string
  /**
   * The project that owns the entry. The default is the first of these that exists:
   * 1. The project that already declares the entry.
   * 2. The only project in plenum.yaml.
   * 3. The project named in the id's `project_<name>_` prefix.
   *
   * If plenum.yaml has no projects, a project is created. By default, it is named after the hub.
   */
  readonly project?: string | undefined
  /**
   * The value: a string for a variable, a URI or JSON for a connection, or a JSON object for a service secret. If you
   * pass a function, it is called only after Plenum has checked that the id is available. It receives the type and
   * field names that plenum.yaml records for the entry, if any.
   */
  readonly value: Sensitive<string> | ((shape?: Shape) => Promise<Sensitive<string>>)
}

type Added = Omit<NewEntry, 'value'> & { readonly value: NewEntry['value'] | Values }

/** @throws {CommandError | ProblemsError | VaultError} */
export function addEntry(hub: OpenHub, asked: NewEntry, options: ChangeOptions): Promise<EntryChanged> {
  return inSession(hub, options, 'add', (session) => addIn(session, asked, options))
}

/** Like `addEntry`, and also takes the value as fields. For a visitor who edits no files, the entry stays undeclared. */
export async function addIn(session: Session, asked: Added, options: ChangeOptions): Promise<EntryChanged> {
  const { hub } = session
  const { kind, id, project: given, value } = asked.kind === 'secret' ? await withProject(hub, asked, options) : asked
  const known = await requireFree(session, kind, id)
  const declared = known?.declared
  const project = given ?? declared?.project ?? (await projectFor(hub, id, options))
  if (hub.projects.length > 0) requireProject(hub, project)
  if (known !== undefined && declared !== undefined && (!declared.external || declared.project !== project))
    throw entryExistsError(session, known)
  const free = await requireFreePath(session, {
    kind,
    id,
    project,
    declared,
    stored: undefined,
    ...pathsOfNew(hub, declared ?? { kind, id, project }),
  })
  const entry = await withMarkedCopies(session, free)
  const edits = new FileEdits(session)
  if (declared === undefined && editsFiles(session)) declareExternal(session, edits, { kind, id, project })
  // Validate the edited plenum.yaml before prompting for a value.
  const declaration = editsFiles(session) ? declarationIn(edits.result(), entry) : undefined
  const text = typeof value === 'function' ? await value(declared?.shape) : value
  const entered = text instanceof Sensitive ? FIELDS_OF[kind](id, text) : text
  const fields = withChanges(new Map(), storedChanges(hub, entry, new Map(), entered))
  if (!(text instanceof Sensitive)) requireComplete(hub, entry, fields)
  const data = assembleData(kind, fields)
  const shapeNotes = declaration === undefined ? [] : recordAdded(edits, declaration, fieldsOf(entry, data))
  const how = withFieldNames({ kind: 'put', data })
  const { save, mark } = writeSteps(session, entry, how)
  const hidden = envVarDefining(hub, kind, id)?.name
  const added = await propose(
    session,
    {
      action: 'add',
      entry,
      edits,
      fields: [...fields.keys()].map((name) => ({ name, change: 'added', place: null })),
      notes: [
        ...checkValues(entry, new Map(), fields, { hub: hub, allowInvalid: options.allowInvalid }),
        ...(hasSnowflakePassword(entry, data)
          ? [`this connection ${SNOWFLAKE_PASSWORD}; ${snowflakeKeyAdvice(id)}`]
          : []),
        ...misspeltType(typeOf(entry, fields)),
        ...shapeNotes,
        ...(declared === undefined ? similarIdNotes(hub, entry) : []),
        ...(isKeptInMemory(hub, entry)
          ? [`restart a running Airflow, so that its alerts have ${id} in an outage`]
          : []),
        ...(hidden === undefined
          ? []
          : [`Airflow will prefer this entry to ${hidden} under env_vars, which keeps its own value`]),
        ...forOtherEnvironments(
          session,
          edits,
          (other) =>
            `the entry will be missing in environment ${other} until you run ${plenum(`add ${kind} ${id}`, other)}`,
        ),
      ],
      undo: commandLine(`remove ${nameOf(session, entry)}`),
      save,
      finish: () => [() => mark(firstMarks(session, entry)), ...copySteps(session, entry, how)],
    },
    options,
  )
  return served(session, added)
}

/** Makes the checks for a form's fields that `FIELDS_OF` makes for a text. @throws {CommandError} */
function requireComplete(hub: Hub, entry: Entry, fields: Values): void {
  if (entry.kind === 'connection' && !fields.has('conn_type')) throw badValue(NO_TYPE.problem, NO_TYPE.hint)
  const [empty] = [...fields].find(([, value]) => entry.kind === 'secret' && value.reveal() === '') ?? []
  if (empty !== undefined) throw badValue(`${visible(empty)} has no value`, 'fill it in')
  requireUsable(hub, entry, undefined, fields)
}

function similarIdNotes({ entries }: Hub, { kind, id }: Entry): string[] {
  const spelling = (name: string): string => name.toLowerCase().replaceAll('-', '_')
  const similar = entries.filter((one) => one.kind === kind && spelling(one.id) === spelling(id))
  return similar.map((one) => `${titleOf(one)} already exists, and differs only in case or in - and _`)
}

export function pathsOfNew(
  hub: Hub,
  entry: Pick<DeclaredEntry, 'kind' | 'id' | 'project'>,
): Pick<Entry, 'path' | 'copies'> {
  const { kind, id } = entry
  return kind === 'secret' ? { path: `${hub.vault.projects}/${optionKey(hub, id)}` } : pathsOfObject(hub, kind, entry)
}

/**
 * Checks that a new entry can be written at its path. If that path has deleted versions in Vault, the returned entry
 * includes them.
 * @throws {CommandError | VaultError}
 */
export async function requireFreePath(session: Session, entry: Entry): Promise<Entry> {
  const { hub, client, mount, signal } = session
  requireNotExcluded(session, entry)
  try {
    await requireChangeable(session, entry)
  } catch (cause) {
    const prefix = entry.kind === 'secret' ? '' : (newIdsOf(hub, entry.project ?? '') ?? '')
    if (!(cause instanceof CommandError) || cause.code !== 'entry-denied' || entry.id.startsWith(prefix)) throw cause
    const hasRole = (await roleFor(session, entry.project, 'write')) !== undefined
    const next = hasRole
      ? 'use an id with that prefix, or ask someone with the `operator` role to add this entry'
      : cause.hint
    throw new CommandError(cause.code, cause.message, {
      hint:
        hasRole || hub.projects.length > 1 ? `project members can add ids that start with ${prefix}\n${next}` : next,
      cause,
    })
  }
  const found = { ...entry, stored: await readSecretVersions(client, mount, entry.path, signal) }
  if (isLive(found.stored)) throw entryExistsError(session, found)
  return found
}

/**
 * Resolves a service secret's project and returns the secret with its id in the form `PROJECT/NAME`.
 * @throws {CommandError}
 */
async function withProject(hub: Hub, secret: Added, options: ChangeOptions): Promise<Added> {
  const [, named, name = ''] = /^(?:([^/]*)\/)?(.*)$/s.exec(secret.id) ?? []
  if (named !== undefined && secret.project !== undefined && named !== secret.project)
    throw usageError(
      'the project in the id does not match --project',
      'specify the project either in the id or with --project',
    )
  const project = named ?? secret.project ?? (await projectFor(hub, name, options))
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
    'expected a JSON object with at least one field and no empty values',
    'use a format such as {"api_key": "…"}, or pass --field NAME to enter a single raw value',
  )
}

/** @throws {CommandError} */
function connectionFields(id: string, text: Sensitive<string>): Values {
  const reading = readConnectionText(id, text)
  if ('problem' in reading) throw badValue(reading.problem, reading.hint)
  return reading.fields
}

export async function projectFor(
  hub: Hub,
  id: string,
  { chooseProject }: Pick<ChangeOptions, 'chooseProject'>,
): Promise<string> {
  const names = hub.projects.map(({ name }) => name)
  if (names.length <= 1) return defaultProject(names)
  const [only, ...more] = names.filter((name) => id.startsWith(`project_${name.replaceAll(/[.-]/g, '_')}_`))
  if (only !== undefined && more.length === 0) return only
  if (chooseProject !== undefined) return chooseProject(names)
  throw usageError(`no project specified for ${id}`, `pass --project with one of: ${names.join(', ')}`)
}
