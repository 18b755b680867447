/** Finds the environment variable that a command names, and lists one in plenum.yaml. */
import { CommandError } from '../../base/findings/failure.ts'
import { type Json, visible } from '../../base/sensitive/index.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { isPointer, ownEnvVar, envNameOf } from '../../hub/env-var-entry.ts'
import { ENV_PREFIX, type ListedEnvVar } from '../../hub/env-var-name.ts'
import { setHint } from '../../hub/external.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import { envVarsNamed } from '../../hub/pages.ts'
import type { WrittenEnvVar } from '../../hub/schema/env-vars-schema.ts'
import { warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type Entry, isLive, titleOf } from './entry.ts'
import { type FileEdits, notEditable } from './file-edits.ts'
import {
  type CopyFallback,
  entryNamed,
  envVarNamed,
  findEntry,
  nameOf,
  type Session,
  unknownEntryError,
} from './find.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { declareNew } from './declarations.ts'

export type NamedEnvVar = ListedEnvVar<DeclaredEntry>

/** The entry that a name means. `variable` is set if the name is that of a variable under `env_vars`. */
export interface ResolvedName {
  readonly entry: Entry
  readonly variable?: NamedEnvVar | undefined
}

/** Like `entryNamed`, but also follows a variable that points to another entry. @throws {CommandError | VaultError} */
export async function resolveName(
  session: Session,
  name: string,
  wanted?: CopyFallback,
): Promise<ResolvedName | undefined> {
  const entry = await entryNamed(session, name, wanted)
  if (entry !== undefined && (entry.declared !== undefined || isLive(entry.stored))) {
    if (envVarsNamed(session.hub, name).some((one) => one.entry !== entry.declared))
      warn(session.observer, `using ${titleOf(entry)}`, `for the environment variable, specify ${ENV_PREFIX}${name}`)
    const own = entry.declared && ownEnvVar(entry.declared)
    return { entry, variable: own && entry.declared && { ...own, entry: entry.declared } }
  }
  const variable = envVarNamed(session.hub, name)
  if (variable === undefined) return entry && { entry }
  return { variable, entry: await findEntry(session, `${variable.entry.kind}:${variable.entry.id}`, wanted) }
}

/** @throws {CommandError | VaultError} */
export async function findNamed(session: Session, name: string, wanted?: CopyFallback): Promise<ResolvedName> {
  const named = await resolveName(session, name, wanted)
  if (named === undefined) throw await unknownEntryError(session, name)
  return named
}

/** For a command that affects a whole entry, and so more than a variable that points to it. @throws {CommandError | VaultError} */
export async function findWhole(session: Session, name: string, command: string): Promise<Entry> {
  const { entry, variable } = await findNamed(session, name)
  if (variable !== undefined && isPointer(variable)) throw pointerError(session, variable, command)
  return entry
}

export function noValueError({ hub, environment }: OpenHub, variable: NamedEnvVar): CommandError {
  return new CommandError('entry-missing', `${variable.name} has no value in ${environment}`, {
    hint: setHint(hub, variable),
  })
}

/** Names a field as users know it. */
export function fieldTitle(entry: Entry, field: string): string {
  return visible(envNameOf(entry) ?? `${field} of ${titleOf(entry)}`)
}

/** Refers the user to the entry that a variable points to. `command` is what to run on that entry. */
export function pointerError(open: OpenHub, { name, field, entry }: NamedEnvVar, command: string): CommandError {
  return new CommandError('entry-decided-elsewhere', `${name} is the ${visible(field)} of ${titleOf(entry)}`, {
    hint: `run ${plenum(command.replace(/^\w+/, (word) => `${word} ${nameOf(open, entry)}`))} for that entry`,
  })
}

/** @throws {CommandError | ProblemsError} */
export function listEnvVar(edits: FileEdits, project: string, name: string, written: WrittenEnvVar): NamedEnvVar {
  declareNew(edits.result(), edits, project, ['env_vars', name], written as Json)
  const { hub, environment } = edits.result()
  const variable = envVarNamed(hub, `${project}/${name}`)
  if (variable !== undefined) return variable
  throw notEditable(envVarPath(hub, project, name).file, `environment ${environment} excludes the variable`)
}
