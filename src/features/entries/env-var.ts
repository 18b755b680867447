/** Adds an environment variable, or removes one that points to another entry. */
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { changeFields } from '../../core/entries/change-fields.ts'
import { type Content, readContent } from '../../core/entries/content.ts'
import { declaredEntry, type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { listEnvVar, type NamedEnvVar, pointerError } from '../../core/entries/env-vars.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { entryMissingError, inSession, nameOf, type Session, envVarNamed } from '../../core/entries/find.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
import { denied } from '../../core/entries/refusals.ts'
import { type ChangeOptions, type EntryChanged, requireChangeable, propose } from '../../core/entries/review.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { splitEnvVarName } from '../../hub/env-var-name.ts'
import { looksLikeSetting } from '../../hub/env-var-values.ts'
import type { WrittenEnvVar } from '../../hub/schema/env-vars-schema.ts'
import { setHint } from '../../hub/external.ts'
import { setValue } from '../../hub/index.ts'
import { ENV_NAME } from '../../hub/schema/schema.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { projectFor } from './add.ts'
import { served } from './serve-added.ts'
import { envVarName, envVarsNamed } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { WHOLE_URL } from '../../base/text/whole-url.ts'
import { envVarIdChooser, externalLine } from '../../hub/env-var-entry.ts'
import { restartNotes } from '../../core/entries/restart-notes.ts'
import { isReservedName } from '../../base/text/reserved-variables.ts'

export interface NewEnvVar extends Pick<WrittenEnvVar, 'as' | 'to' | 'setting'> {
  /** The name under which its compose services get it. */
  readonly alias?: string | undefined
  /** `[env:][PROJECT/]NAME` */
  readonly name: string
  readonly project?: string | undefined
  readonly value: Sensitive<string> | ((question: string, isSecret: boolean) => Promise<Sensitive<string>>)
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function addEnvVar(hub: OpenHub, asked: NewEnvVar, options: ChangeOptions): Promise<EntryChanged> {
  return inSession(hub, options, 'add', (session) => addEnvVarIn(session, asked, options))
}

export async function addEnvVarIn(session: Session, asked: NewEnvVar, options: ChangeOptions): Promise<EntryChanged> {
  const { hub } = session
  const { name, project: named = asked.project } = splitEnvVarName(asked.name)
  requireUsableName(session, name)
  const listed = envVarNamed(hub, named === undefined ? name : `${named}/${name}`)
  if (listed !== undefined) requireOwnValue(session, listed)
  const project = named ?? listed?.entry.project ?? (await projectFor(hub, name, options))
  if (hub.projects.length > 0) requireProject(hub, project)
  const edits = new FileEdits(session)
  const { as, to, alias, setting } = asked
  const how = {
    ...(as && { as }),
    ...(to?.length && { to }),
    ...(alias && { name: alias }),
    ...(setting && { setting }),
  }
  const lineOfNew = (): WrittenEnvVar =>
    externalLine(envVarIdChooser(hub.entries)(project, { name, to: how.to }), name, how)
  const variable = listed ?? listEnvVar(edits, project, name, lineOfNew())
  const { entry, content } = await readEntryOf(session, variable)
  if (listed !== undefined && (content?.fields.has(variable.field) === true || Object.keys(how).length > 0))
    throw new CommandError('entry-exists', `environment variable ${name} already exists`, {
      hint: `to change its value, ${setHint(hub, listed)}. For who gets it and how, edit \`to\`, \`as\` or \`setting\` in plenum.yaml and run ${plenum('up')}`,
    })
  if (content === undefined && entry.kind === 'connection') throw entryMissingError(session, entry)
  const value = typeof asked.value === 'function' ? await asked.value(`value of ${name}`, true) : asked.value
  const changes = new Map([[variable.field, value]])
  const notes = listed === undefined ? notesOnNew(session, edits, variable) : []
  if (listed === undefined && !setting && !as && looksLikeSetting(name, value))
    notes.push(
      'this looks like a setting, but Airflow masks its value wherever it appears in a log: to stop that, add `setting: true` to its line in plenum.yaml',
    )
  if (content?.fields.has(variable.field) === true)
    notes.push('Vault already has a value under this name, which another branch may use: all branches share one value')
  const change = { entry, content, changes, variable, listing: { edits, notes } } as const
  return served(session, await changeFields(session, change, options))
}

function notesOnNew(session: Session, edits: FileEdits, variable: NamedEnvVar): string[] {
  const name = envVarName(edits.result().hub, variable)
  if (variable.entry.override?.isOnlyHere)
    return [`only ${session.environment} gets ${name}, until you set it in another environment`]
  const hadIt = (other: string): boolean =>
    envVarsNamed(new FileEdits(session).elsewhere().get(other) ?? session.hub, name).length > 0
  return [...session.hub.environments.keys()].flatMap((other) =>
    other === session.environment || hadIt(other)
      ? []
      : `${other} needs its own value: run ${plenum(`set ${name}`, other)}`,
  )
}

export function requireOwnValue(open: OpenHub, variable: NamedEnvVar): void {
  if (variable.field === WHOLE_URL) throw pointerError(open, variable, 'set FIELD')
}

export function requireUsableName(open: OpenHub, name: string): void {
  // The name is not repeated, because `NAME=value` would print the value.
  if (!ENV_NAME.test(name))
    throw usageError('invalid name for an environment variable', 'use letters, digits and underscores')
  if (isReservedName(name) && open.visitor !== undefined)
    throw usageError(`${name} is reserved, because it affects how programs run`, 'choose another name')
  const { entries, airflow } = open.hub
  const secret = airflow.options.get(name.toLowerCase().replace(/^airflow__(\w+?)__/, '$1.'))
  const same = entries.find(({ kind, id }) =>
    kind === 'secret' ? id === secret : name === (kind === 'connection' ? connectionEnvName : variableEnvName)(id),
  )
  if (same !== undefined)
    throw usageError(
      `Airflow reads ${titleOf(same)} from Vault instead of ${name}`,
      `run ${plenum(`set ${nameOf(open, same)} ${same.kind === 'connection' ? 'uri' : 'value'}`)}`,
    )
}

/** Unlists a variable that points to another entry, which keeps the value. */
export async function removePointer(
  session: Session,
  { entry, variable }: { readonly entry: Entry; readonly variable: NamedEnvVar },
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { name, field, entry: declared } = variable
  await requireChangeable(session, entry)
  const edits = new FileEdits(session)
  const { file, keys } = envVarPath(session.hub, declared.project, name)
  edits.edit(file, (text) => setValue(text, keys, undefined))
  const notes = [
    `the value stays in ${titleOf(entry)}`,
    ...(session.hub.environments.size > 1 ? ['other environments stop serving it at their next `up` or `apply`'] : []),
  ]
  const afterwards = restartNotes(session, { ...declared, envVars: [variable] }, [field], 'removed')
  const save = async (): Promise<number> => versionOf(entry)
  const removal = { envVar: name, entry, edits, fields: [], notes, afterwards, undo: null, save, finish: () => [] }
  return propose(session, { action: 'remove', ...removal }, options)
}

async function readEntryOf(
  session: Session,
  { entry: declared }: NamedEnvVar,
): Promise<{ entry: Entry; content: Content | undefined }> {
  const { client, mount, signal } = session
  const stored = await unlessDenied(() => readSecretVersions(client, mount, declared.path, signal))
  if (stored === 'hidden') throw await denied(session, declared, 'see')
  const entry = declaredEntry(declared, stored)
  await requireChangeable(session, entry)
  await requireOneOwner(session, entry)
  return { entry, content: await readContent(session, entry) }
}
