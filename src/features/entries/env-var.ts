/** Adds or removes one environment variable. The other fields of its entry stay as they are. */
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { changeFields } from '../../core/entries/change-fields.ts'
import { type Content, readContent, replacing } from '../../core/entries/content.ts'
import { copiersOf, declaredEntry, type Entry, titleOf } from '../../core/entries/entry.ts'
import {
  envVarNamed,
  listEnvVar,
  type NamedEnvVar,
  type ResolvedName,
  servedFromError,
  unlistEnvVar,
} from '../../core/entries/env-vars.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { entryMissingError, inSession, nameOf, type Session } from '../../core/entries/find.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
import { denied } from '../../core/entries/refusals.ts'
import { afterSaving, type ChangeOptions, type EntryChanged, requireChangeable } from '../../core/entries/review.ts'
import { isPrivateStore } from '../../core/reconcile/private-store.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { envSecretChooser, isEnvSecret } from '../../hub/env-secret.ts'
import { splitEnvVarName } from '../../hub/env-var-name.ts'
import { looksLikeSetting } from '../../hub/env-var-values.ts'
import type { WrittenEnvVar } from '../../hub/schema/env-vars-schema.ts'
import { setHint } from '../../hub/external.ts'
import { writtenAt } from '../../hub/index.ts'
import { ENV_NAME } from '../../hub/schema/schema.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { projectFor } from './add.ts'
import { deliverySteps } from './deliver-name.ts'
import { otherBranchWith } from './other-branch.ts'
import { readSavedDeclaration, saveDeclaration } from './saved-declarations.ts'
import { served } from './serve-added.ts'
import { envVarName } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { WHOLE_URL } from '../../base/text/whole-url.ts'

export interface NewEnvVar extends Pick<WrittenEnvVar, 'as' | 'to' | 'setting'> {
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
  const project = named ?? listed?.entry.project ?? projectFor(hub, name)
  if (hub.projects.length > 0) requireProject(hub, project)
  const edits = new FileEdits(session)
  const { as, to, setting } = asked
  const how = { ...(as && { as }), ...(to?.length && { to }), ...(setting && { setting }) }
  const secret = envSecretChooser(hub.entries)(project, { name, to: how.to })
  const variable = listed ?? listEnvVar(edits, project, name, { secret, ...how })
  const { entry, content } = await readHolder(session, variable)
  if (listed !== undefined && (content?.fields.has(variable.field) === true || Object.keys(how).length > 0))
    throw new CommandError('entry-exists', `environment variable ${name} already exists`, {
      hint: `to change its value, ${setHint(hub, listed)}. For who gets it and how, edit \`to\`, \`as\` or \`setting\` in plenum.yaml and run ${plenum('up')}`,
    })
  if (content === undefined && entry.kind === 'connection') throw entryMissingError(session, entry)
  const value = typeof asked.value === 'function' ? await asked.value(`value of ${name}`, true) : asked.value
  const changes = new Map([[variable.field, value]])
  const notes = listed === undefined ? notesOnNew(session, envVarName(edits.result().hub, variable)) : []
  if (listed === undefined && !setting && !as && looksLikeSetting(name, value))
    notes.push(
      'this looks like a setting, but Airflow masks its value wherever it appears in a log: to stop that, add `setting: true` to its line in plenum.yaml',
    )
  if (content?.fields.has(variable.field) === true)
    notes.push('Vault already has a value under this name, which another branch may use: all branches share one value')
  const change = { entry, content, changes, variable, listing: { action: 'add', edits, notes } } as const
  const changed = await served(session, await changeFields(session, change, options))
  return listed === undefined ? withDelivery(session, variable, changed) : changed
}

/** Adds the steps that bring a new name to other machines, which come before the restart. */
export async function withDelivery(
  session: Session,
  variable: NamedEnvVar,
  changed: EntryChanged,
): Promise<EntryChanged> {
  if (session.target.kind !== 'remote') return changed
  return afterSaving(changed, async () => ({
    ...changed,
    afterwards: [...(await deliverySteps(session, variable)), ...(changed.afterwards ?? [])],
  }))
}

function notesOnNew({ hub, environment }: Session, name: string): string[] {
  return [...hub.environments.keys()].flatMap((other) =>
    other === environment ? [] : `${other} needs its own value: run ${plenum(`set ${name}`, other)}`,
  )
}

export function requireOwnValue(open: OpenHub, variable: NamedEnvVar): void {
  if (variable.field === WHOLE_URL)
    throw servedFromError(open, variable, (entry) => `run ${plenum(`set ${entry} FIELD`)} to change that connection`)
}

export function requireUsableName(open: OpenHub, name: string): void {
  // The name is not repeated, because `NAME=value` would print the value.
  if (!ENV_NAME.test(name))
    throw usageError('invalid name for an environment variable', 'use letters, digits and underscores')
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

/** Unlists the variable. Its value is deleted only if nothing else can be using it. */
export async function removeEnvVar(
  session: Session,
  variable: NamedEnvVar,
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { name, field, entry: declared } = variable
  const { entry, content } = await readHolder(session, variable)
  const edits = new FileEdits(session)
  const place = envVarPath(session.hub, declared.project, name)
  const before = edits.text(place.file)
  unlistEnvVar(edits, variable)
  const isUsed =
    declared.envVars?.some((one) => one.field === field && one.name !== name) === true ||
    copiersOf(session.hub, entry).some(({ from }) => from === field)
  const branch = (await isPrivateStore(session)) ? otherBranchWith(session, place) : undefined
  const keepsValue = isUsed || !isEnvSecret(declared) || branch !== undefined
  const changes = replacing(keepsValue ? [] : [field], new Map())
  const notes = [
    ...(keepsValue
      ? [`the value stays in ${titleOf(entry)}${branch === undefined ? '' : `, for branch ${branch}`}`]
      : []),
    ...(session.hub.environments.size > 1
      ? [
          'all environments share this list: the others stop serving it at their next `up`, `run` or `apply`, but keep its value',
        ]
      : []),
  ]
  const approve: ChangeOptions['approve'] = async (review) => {
    const isApproved = await options.approve(review)
    if (isApproved) saveDeclaration(session, { kind: 'env', id: name, project: declared.project }, before)
    return isApproved
  }
  const change = { entry, content, changes, variable, listing: { action: 'remove', edits, notes } } as const
  return served(session, await changeFields(session, change, { ...options, approve }))
}

/** Lists a variable again that was removed on this machine. Returns undefined if there is none of this name. */
export async function relistEnvVar(
  session: Session,
  edits: FileEdits,
  given: string,
): Promise<ResolvedName | undefined> {
  const { name, project: named } = splitEnvVarName(given)
  for (const { name: project } of session.hub.projects.filter((one) => one.name === (named ?? one.name))) {
    const written = savedEnvVar(session, project, name)
    if (written === undefined) continue
    const variable = listEnvVar(edits, project, name, written)
    return { variable, entry: await storedEntry(session, variable) }
  }
  return undefined
}

export function savedEnvVar(open: OpenHub, project: string, name: string): WrittenEnvVar | undefined {
  const before = readSavedDeclaration(open, { kind: 'env', id: name, project })
  return writtenAt(before, envVarPath(open.hub, project, name).keys) as WrittenEnvVar | undefined
}

async function storedEntry(session: Session, { entry }: NamedEnvVar): Promise<Entry> {
  const { client, mount, signal } = session
  const stored = await unlessDenied(() => readSecretVersions(client, mount, entry.path, signal))
  if (stored === 'hidden') throw await denied(session, entry, 'see')
  return declaredEntry(entry, stored)
}

async function readHolder(
  session: Session,
  variable: NamedEnvVar,
): Promise<{ entry: Entry; content: Content | undefined }> {
  const entry = await storedEntry(session, variable)
  await requireChangeable(session, entry)
  await requireOneOwner(session, entry)
  return { entry, content: await readContent(session, entry) }
}
