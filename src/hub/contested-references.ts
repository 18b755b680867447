/**
 * Finds the references that nothing in the files can attribute to a team: a project with its own file and no `allow`
 * list names a variable, file or Vault path that another project uses too. Only what was applied before tells whose it is.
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
  /** The references of other projects to the same thing. */
  readonly rivals: readonly ReferenceUse[]
  /** Who else uses it, lists it under `allow`, or is declared in it: `project cranes`, `plenum.yaml`. */
  readonly others: readonly string[]
  /** The name alone does not show that the reference is unchanged, because a link on its way may be new. */
  readonly isIndirect: boolean
}

/** All `env`, `file` and `vault` references. */
export function referenceUses(entries: readonly DeclaredEntry[]): ReferenceUse[] {
  return entries.flatMap((entry) =>
    [...entry.fields].flatMap(([field, reference]) =>
      isSourceReference(reference) ? { entry, field, reference } : [],
    ),
  )
}

/** The references that no `allow` list limits, in the own files of teams that are apart. */
export function unlistedUses(hub: Hub): ReferenceUse[] {
  if (hub.teams !== 'apart') return []
  const unlisted = new Set(hub.projects.flatMap(({ name, file, allow }) => (file && allow === undefined ? name : [])))
  return referenceUses(hub.entries.filter(({ project }) => unlisted.has(project))).filter(
    ({ entry, reference }) => reference.kind !== 'vault' || isOutsidePath(hub, entry.project, reference.path),
  )
}

/** Those of `uses` that are contested. */
export function contestsOf(sources: ResolveOptions, uses: readonly ReferenceUse[]): Contest[] {
  if (uses.length === 0) return []
  const { hub, files } = sources
  const fileKey = (path: string): string => `file:${realPath(path, files).toLowerCase()}`
  const keyOf = (one: SourceReference): string =>
    one.kind === 'file' ? fileKey(one.path) : `${one.kind}:${one.kind === 'env' ? variableKey(one.name) : one.path}`
  const byKey = new Map<string, ReferenceUse[]>()
  // A reference that is refused anyway takes the name from nobody.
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

/** A pattern that allows everything reserves nothing. */
function reserves(sources: ResolveOptions, { allow }: Project, reference: SourceReference): boolean {
  const narrow = (patterns: readonly string[] = []): string[] => patterns.filter((one) => !/^[*./]+$/.test(one))
  const listed = {
    allow: { env: narrow(allow?.env).map(variableKey), files: narrow(allow?.files), vault: narrow(allow?.vault) },
  }
  if (reference.kind === 'env') return listsVariable(listed, variableKey(reference.name))
  return reference.kind === 'file' ? listsFile(sources, listed, reference.path) : listsVaultPath(listed, reference.path)
}

/** Whether both name the same variable, file or Vault path, letter for letter. */
export function isSameSource(a: SourceReference, b: SourceReference): boolean {
  return a.kind === b.kind && sourceName(a) === sourceName(b)
}

/** The refusal of a contested reference that is new. */
export function contestRefusal(hub: Hub, contest: Contest): BrokenReference {
  const { entry, reference, others } = contest
  return brokenReference(contest, {
    code: 'plan-reference-contested',
    text: `new reference to ${describeReference(reference, hub)}, which is also used by ${others.slice(0, 3).join(', ')}`,
    hint: `use another one, or let the hub's owner list it under projects.${entry.project}.allow.${ALLOW_KEY[reference.kind]} in plenum.yaml`,
  })
}

export function brokenReference(
  { entry, field }: ReferenceUse,
  complaint: Omit<Complaint, 'code'> & { readonly code: FindingCode },
): BrokenReference {
  const { code, text, hint } = complaint
  return { entry, field, message: { severity: 'error', code, ...placeOf(entry, field), text, hint } }
}
