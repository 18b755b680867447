/** Finds where the hub's files declare an entry: in its project and in the overrides of each environment. */
import {
  declarationPath,
  type DeclaredEntry,
  type Hub,
  overridePaths,
  setValue,
  translatePath,
  writtenAt,
  type YamlLocation,
} from '../../hub/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { copiersOf, type Entry, titleOf } from './entry.ts'
import { FileEdits } from './file-edits.ts'
import { storedEnvName, externalLine } from '../../hub/env-var-entry.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { keysInProject, pathInOverrides, pathInProject } from '../../hub/edit/declaration-path.ts'
import { setOverride } from '../../hub/edit/yaml-edit.ts'
import { isDeepStrictEqual } from 'node:util'
import { valueAt } from '../../hub/value.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import { findProject } from '../../hub/layout.ts'
import { envVarsNamed } from '../../hub/pages.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id' | 'project'>

export interface DeclarationFile extends YamlLocation {
  /** The environment that this override belongs to. Undefined for the project's own declaration. */
  readonly environment?: string
}

/**
 * Returns every location in the hub's files where the entry could be declared.
 *
 * Pass `isOnlyHere` for an entry that exists only in the current environment. The result is then limited to that
 * environment's overrides, even if other environments use the same ID.
 */
export function possiblePlaces(open: OpenHub, entry: Named, isOnlyHere: boolean): DeclarationFile[] {
  const overrides = [...overridePaths(open.hub, entry)].map(([environment, place]) => ({ ...place, environment }))
  return isOnlyHere
    ? overrides.filter(({ environment }) => environment === open.environment)
    : [declarationPath(open.hub, entry), ...overrides]
}

export function writtenPlaces(open: OpenHub, edits: FileEdits, declared: DeclaredEntry): DeclarationFile[] {
  return possiblePlaces(open, declared, declared.override?.isOnlyHere === true).filter(
    ({ file, keys, environment }) => environment === undefined || writtenAt(edits.text(file), keys) !== undefined,
  )
}

/**
 * Declares an entry as `external`, meaning that its values exist only in Vault. Used by `plenum add` and the web UI.
 * @throws {CommandError}
 */
export function declareExternal(
  open: OpenHub,
  edits: FileEdits,
  entry: Named & { readonly isSetting?: boolean | undefined },
): void {
  const name = storedEnvName(entry)
  const written =
    name === undefined ? { external: true } : externalLine(entry.id, name, entry.isSetting ? { setting: true } : {})
  if (name !== undefined && envVarsNamed(open.hub, `${entry.project}/${name}`).length > 0)
    throw new CommandError('entry-exists', `another environment variable is called ${name}`, {
      hint: 'rename that one first',
    })
  declareNew(open, edits, entry.project, keysInProject(entry), written as Json)
}

/**
 * Writes a new declaration, given its keys in the project. A name that starts in a shared Vault belongs only to the
 * environments that have set it, so that the others lack nothing. It moves to the project once all of them have.
 * @throws {CommandError}
 */
export function declareNew(
  open: OpenHub,
  edits: FileEdits,
  project: string,
  keys: readonly string[],
  written: Json,
): void {
  const { hub, target, environment } = open
  const others = [...hub.environments.keys()].filter((name) => name !== environment)
  const places = others.map((name) => pathInOverrides(hub, name, project, keys))
  const found = places.map((place) => writtenAt(edits.text(place.file), place.keys) ?? undefined)
  const isEverywhere = found.every((one) => isDeepStrictEqual(one, written))
  const isOwn = (target.kind === 'remote' && !isDevelopment(environment)) || found.some((one) => one !== undefined)
  // Compose needs a service's env file in every environment.
  const isShared =
    isEverywhere || !isOwn || valueAt(written, ['to']) !== undefined || !findProject(hub.projects, project)
  const place = isShared ? pathInProject(hub, project, keys) : pathInOverrides(hub, environment, project, keys)
  edits.edit(place.file, (text) => setOverride(text, place.keys, written))
  for (const one of isEverywhere ? places : []) edits.edit(one.file, (text) => withoutOverride(text, one.keys))
}

/** The section and the project go with their last override. */
function withoutOverride(text: string, keys: readonly string[]): string {
  const isLast = Object.keys(writtenAt(text, keys.slice(0, -1)) ?? {}).length === 1
  const isInside = keys.length > 1 && keys.at(-1) !== 'overrides'
  return isLast && isInside ? withoutOverride(text, keys.slice(0, -1)) : setValue(text, keys, undefined)
}

/**
 * Returns the fields that copy their value from the entry. Searches every environment that shares the entry's
 * declaration.
 */
export function allCopiers(open: OpenHub, entry: Entry): { hub: Hub; entry: DeclaredEntry; field: string }[] {
  const isShared = entry.declared !== undefined && entry.declared.override?.isOnlyHere !== true
  const hubs = [open.hub, ...(isShared ? new FileEdits(open).elsewhere().values() : [])]
  return hubs.flatMap((hub) =>
    copiersOf(hub, { path: translatePath(entry.path, open.hub, hub) }).map((one) => ({ hub, ...one })),
  )
}

/**
 * Throws if this environment's overrides exclude the entry. Declaring the entry again would overwrite the declaration
 * that other environments still use.
 * @throws {CommandError}
 */
export function requireNotExcluded(open: OpenHub, entry: Pick<Entry, 'kind' | 'id'>, otherWay = ''): void {
  if (open.hub.leftOut?.has(`${entry.kind}:${entry.id}`) === true)
    throw new CommandError(
      'entry-decided-elsewhere',
      `${titleOf(entry)} is excluded by the overrides of environment ${open.environment}`,
      {
        hint: `first remove the override that sets the entry to null from ${shown(open.hub.overrides?.get(open.environment)?.file ?? open.hub.file)}${otherWay}`,
      },
    )
}
