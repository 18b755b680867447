/**
 * Finds contested references. A reference is contested if another project uses the same source: an environment
 * variable, a file or a Vault path.
 *
 * The check covers only projects that have their own project file and no `allow` list. Without that list, nothing
 * states which sources belong to the project. Plenum instead checks which project used a source in earlier runs of
 * `plenum apply`.
 */
import {
  ALLOW_KEY,
  isLinked,
  isOutsidePath,
  isSourceReference,
  listsFile,
  listsVariable,
  listsVaultPath,
  sourceName,
  type SourceReference,
} from './allow-list.ts'
import { variableKey } from './credential-sources.ts'
import type { BrokenReference, DeclaredEntry, Hub, Project } from './hub.ts'
import { type Complaint, describeReference } from './messages.ts'
import { realPath } from './real-path.ts'
import { guardOf, placeOf, type ResolveOptions } from './resolve.ts'
import type { FindingCode } from '../base/findings/index.ts'
import { append } from '../base/collections/groups.ts'

export interface ReferenceUse {
  readonly entry: DeclaredEntry
  readonly field: string
  readonly reference: SourceReference
}

export interface Contest extends ReferenceUse {
  /** Other projects' references to the same source. */
  readonly rivals: readonly ReferenceUse[]
  /**
   * Who else may own the referenced variable, file or Vault path, such as `project cranes` or `plenum.yaml`. A possible
   * owner references the same source or lists it under `allow`. Each project also owns its project file.
   */
  readonly others: readonly string[]
  /**
   * True if the path goes through a symbolic link. Someone can then redirect the reference to another file without
   * changing the path.
   */
  readonly isIndirect: boolean
}

/** Returns all `env`, `file` and `vault` references of the entries. */
export function referenceUses(entries: readonly DeclaredEntry[]): ReferenceUse[] {
  return entries.flatMap((entry) =>
    [...entry.fields].flatMap(([field, reference]) =>
      isSourceReference(reference) ? { entry, field, reference } : [],
    ),
  )
}

/**
 * Returns the references of projects that have their own project file but no `allow` list. The result is empty unless
 * the hub has `teams: apart`.
 */
export function unlistedUses(hub: Hub): ReferenceUse[] {
  if (hub.teams !== 'apart') return []
  const unlisted = new Set(hub.projects.flatMap(({ name, file, allow }) => (file && allow === undefined ? name : [])))
  return referenceUses(hub.entries.filter(({ project }) => unlisted.has(project))).filter(
    ({ entry, reference }) => reference.kind !== 'vault' || isOutsidePath(hub, entry.project, reference.path),
  )
}

/** Returns the references in `uses` that are contested. */
export function contestsOf(sources: ResolveOptions, uses: readonly ReferenceUse[]): Contest[] {
  if (uses.length === 0) return []
  const { hub, files } = sources
  const fileKey = (path: string): string => `file:${realPath(path, files).toLowerCase()}`
  const keyOf = (one: SourceReference): string =>
    one.kind === 'file' ? fileKey(one.path) : `${one.kind}:${one.kind === 'env' ? variableKey(one.name) : one.path}`
  const byKey = new Map<string, ReferenceUse[]>()
  // Ignore forbidden references. A project that may not use a source must not be able to block another project by
  // referencing that source.
  for (const use of referenceUses(hub.entries))
    if (guardOf(sources).refusal(use.entry.project, use.reference) === undefined)
      append(byKey, keyOf(use.reference), use)
  const ofHub = new Set([hub.file, ...[...(hub.overrides?.values() ?? [])].map(({ file }) => file)].map(fileKey))
  const declaredIn = new Map(hub.projects.flatMap(({ name, file }) => (file ? [[fileKey(file), name] as const] : [])))
  const listing = hub.projects.filter(({ allow }) => allow !== undefined)
  return uses.flatMap((use): Contest[] => {
    const { entry, reference } = use
    const key = keyOf(reference)
    const rivals = (byKey.get(key) ?? []).filter((one) => one.entry.project !== entry.project)
    const projects = new Set([
      ...rivals.map((one) => one.entry.project),
      ...listing.filter((project) => reserves(sources, project, reference)).map(({ name }) => name),
      declaredIn.get(key) ?? entry.project,
    ])
    projects.delete(entry.project)
    const others = [...[...projects].map((name) => `project ${name}`), ...(ofHub.has(key) ? ['plenum.yaml'] : [])]
    if (others.length === 0) return []
    const isSpelledAlike = rivals.length > 0 && rivals.every((one) => isSameSource(one.reference, reference))
    const isIndirect = reference.kind === 'file' && !isSpelledAlike && isLinked(sources, reference.path)
    return [{ ...use, rivals, others, isIndirect }]
  })
}

/**
 * Checks whether a project claims the referenced variable, file or Vault path by naming it in its `allow` list.
 * Catch-all patterns do not count.
 */
function reserves(sources: ResolveOptions, { allow }: Project, reference: SourceReference): boolean {
  const narrow = (patterns: readonly string[] = []): string[] => patterns.filter((one) => !/^[*./]+$/.test(one))
  const listed = {
    allow: { env: narrow(allow?.env).map(variableKey), files: narrow(allow?.files), vault: narrow(allow?.vault) },
  }
  if (reference.kind === 'env') return listsVariable(listed, variableKey(reference.name))
  return reference.kind === 'file'
    ? listsFile(sources, listed, reference.path)
    : listsVaultPath(sources.hub, listed, reference.path)
}

/** Checks whether two references specify exactly the same variable, file or Vault path. */
export function isSameSource(a: SourceReference, b: SourceReference): boolean {
  return a.kind === b.kind && sourceName(a) === sourceName(b)
}

/** Builds the error for a new reference to a variable, file or Vault path that is already used outside the project. */
export function contestRefusal(hub: Hub, contest: Contest): BrokenReference {
  const { entry, reference, others } = contest
  return brokenReference(contest, {
    code: 'plan-reference-contested',
    text: `new reference to ${describeReference(reference, hub)}, which is also used by ${others.slice(0, 3).join(', ')}`,
    hint: `use a different source, or ask the hub's owner to add this one to projects.${entry.project}.allow.${ALLOW_KEY[reference.kind]} in plenum.yaml`,
  })
}

export function brokenReference(
  { entry, field }: ReferenceUse,
  complaint: Omit<Complaint, 'code'> & { readonly code: FindingCode },
): BrokenReference {
  const { code, text, hint } = complaint
  return { entry, field, message: { severity: 'error', code, ...placeOf(entry, field), text, hint } }
}
