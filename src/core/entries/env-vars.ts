/** Finds the environment variable that a command names, and lists or unlists one in plenum.yaml. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type Json, visible } from '../../base/sensitive/index.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { setValues } from '../../hub/edit/yaml-edit.ts'
import { hasEnvSecretName, isEnvSecret } from '../../hub/env-secret.ts'
import { ENV_PREFIX, type ListedEnvVar } from '../../hub/env-var-name.ts'
import type { WrittenEnvVar } from '../../hub/schema/env-vars-schema.ts'
import { setHint } from '../../hub/external.ts'
import { type DeclaredEntry, type Hub, setValue } from '../../hub/index.ts'
import { warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { declareExternal, requireNotExcluded, writtenPlaces } from './declarations.ts'
import { type Entry, isLive, titleOf } from './entry.ts'
import { type FileEdits, notEditable } from './file-edits.ts'
import { type CopyFallback, entryNamed, findEntry, nameOf, type Session, unknownEntryError } from './find.ts'
import { declarationIn } from './sources.ts'
import { envVarName, envVarsNamed } from '../../hub/pages.ts'

export type NamedEnvVar = ListedEnvVar<DeclaredEntry>

/** The entry that a name means. `variable` is set if the name is an environment variable whose value the entry has. */
export interface ResolvedName {
  readonly entry: Entry
  readonly variable?: NamedEnvVar | undefined
}

/** @throws {CommandError} if several projects list the name */
export function envVarNamed(hub: Pick<Hub, 'entries'>, name: string): NamedEnvVar | undefined {
  const found = envVarsNamed(hub, name)
  if (found.length < 2) return found[0]
  throw usageError(
    `${found.length} projects list this environment variable`,
    `specify ${found.map((one) => envVarName(hub, one)).join(' or ')}`,
  )
}

/** Like `entryNamed`. An entry's ID comes first, unless the name starts with `env:`. @throws {CommandError | VaultError} */
export async function resolveName(
  session: Session,
  name: string,
  wanted?: CopyFallback,
): Promise<ResolvedName | undefined> {
  const entry = await entryNamed(session, name, wanted)
  if (entry !== undefined && (entry.declared !== undefined || isLive(entry.stored))) {
    if (envVarsNamed(session.hub, name).some((one) => one.entry !== entry.declared))
      warn(session.observer, `using ${titleOf(entry)}`, `for the environment variable, specify ${ENV_PREFIX}${name}`)
    return { entry }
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

export function noValueError({ hub, environment }: OpenHub, variable: NamedEnvVar): CommandError {
  return new CommandError('entry-missing', `${variable.name} has no value in ${environment}`, {
    hint: setHint(hub, variable),
  })
}

/** Names a field as users know it. */
export function fieldTitle(entry: Entry, field: string): string {
  const variable = hasEnvSecretName(entry) ? entry.declared?.envVars?.find((one) => one.field === field) : undefined
  return variable?.name ?? `${visible(field)} of ${titleOf(entry)}`
}

/** Refuses a command that would change more than the variable. `hint` gets the name of its entry. */
export function servedFromError(open: OpenHub, variable: NamedEnvVar, hint: (entry: string) => string): CommandError {
  const { name, field, entry } = variable
  return new CommandError('entry-decided-elsewhere', `${name} is the ${visible(field)} of ${titleOf(entry)}`, {
    hint: hint(nameOf(open, entry)),
  })
}

/**
 * Lists variables, and declares their secrets if necessary.
 * @throws {CommandError | ProblemsError}
 */
export function listNewEnvVars(edits: FileEdits, project: string, variables: ReadonlyMap<string, WrittenEnvVar>): void {
  for (const name of new Set([...variables.values()].flatMap(({ secret }) => secret ?? []))) {
    const [open, secret] = [edits.result(), { kind: 'secret', id: `${project}/${name}`, project } as const]
    if (declarationIn(open, secret) !== undefined) continue
    requireNotExcluded(open, secret)
    declareExternal(open, edits, secret)
  }
  const { file, keys } = envVarPath(edits.result().hub, project, '')
  const values = [...variables].map(([name, written]) => [[name], written as Json] as const)
  edits.edit(file, (text) => setValues(text, keys.slice(0, -1), values))
}

/** @throws {CommandError | ProblemsError} */
export function listEnvVar(edits: FileEdits, project: string, name: string, written: WrittenEnvVar): NamedEnvVar {
  listNewEnvVars(edits, project, new Map([[name, written]]))
  const { hub, environment } = edits.result()
  const variable = envVarNamed(hub, `${project}/${name}`)
  if (variable !== undefined) return variable
  throw notEditable(envVarPath(hub, project, name).file, `environment ${environment} excludes the variable's entry`)
}

/** A secret that only holds variables goes with the last one, or every clone would be asked for it. */
export function unlistEnvVar(edits: FileEdits, { name, entry }: NamedEnvVar): void {
  const open = edits.result()
  const isLast = isEnvSecret(entry) && entry.envVars?.length === 1
  const places = [envVarPath(open.hub, entry.project, name), ...(isLast ? writtenPlaces(open, edits, entry) : [])]
  for (const { file, keys } of places) edits.edit(file, (text) => setValue(text, keys, undefined))
}
