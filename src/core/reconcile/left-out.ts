/**
 * With `teams: apart`, a broken reference fails only its own project. A plan for the whole hub skips that project, so
 * its entries and catalog stay unchanged.
 */
import { ProblemsError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import {
  type BrokenReference,
  brokenReference,
  foldersOfProject,
  formatPosition,
  type Hub,
  isImportedOrSynced,
  isCopy,
  isOutsidePath,
  projectsLeftOut,
  referenceUses,
  type ResolvedEntry,
  resolveEntries,
  unlistedUses,
} from '../../hub/index.ts'
import { type VaultClient } from '../../vault/index.ts'
import { readLayout, unreadablePaths, readGrantedCopies } from '../apply/index.ts'
import { type Actual, addressOf, type Blocked, type Change, type Desired, isEntry, type Plan } from '../plan/index.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'
import { type OpenHub, problemOf } from '../runtime/open-hub.ts'
import { findNewReferences } from './new-references.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Resolves the entries of all projects that are not skipped. @throws {HubReferenceError} */
export function resolveIncluded(open: OpenHub): ResolvedEntry[] {
  const leftOut = projectsLeftOut(open.hub)
  return resolveEntries(
    open,
    open.hub.entries.filter(({ project }) => !leftOut.has(project)),
  )
}

/**
 * Queries Vault to find broken references, and returns the hub with them listed in `broken`. The plan skips every
 * project that has a broken reference.
 *
 * Policies are generated from the returned hub, and must not give a skipped project new access. The project's broken
 * references and newly shared copies are therefore removed from its entries.
 * @throws {ProblemsError | VaultError}
 */
export async function withoutBrokenReferences(
  open: OpenHub,
  options: OperationOptions & { readonly client: VaultClient },
): Promise<OpenHub> {
  const { hub } = open
  if (hub.teams !== 'apart') return open
  const { client, observer, signal } = options
  warnOfUnlisted(hub, observer)
  const refused = await findNewReferences(open, unlistedUses(hub), options)
  const found = [...(hub.broken ?? []), ...refused, ...(await deniedSources(hub, client, signal))]
  if (found.length === 0) return open
  // Report only the first problem of each reference.
  const byField = new Map(found.toReversed().map((one) => [`${one.entry.path} ${one.field}`, one]))
  const broken = found.filter((one) => byField.get(`${one.entry.path} ${one.field}`) === one)
  // During the migration to `teams: apart`, skipping a project would cut off its clients, so fail instead.
  if (((await readLayout(client, hub, signal)) ?? 'apart') !== 'apart')
    throw new ProblemsError(broken.map(({ message }) => problemOf(message)))
  const granted = await readGrantedCopies(client, hub, projectsLeftOut({ ...hub, broken }), signal)
  const entries = hub.entries.map((entry) => {
    const paths = granted.get(entry.project)
    if (paths === undefined) return entry
    const fields = new Map([...entry.fields].filter(([field]) => !byField.has(`${entry.path} ${field}`)))
    return { ...entry, fields, copies: entry.copies?.filter((path) => paths === 'hidden' || paths.has(path)) }
  })
  return { ...open, hub: { ...hub, entries, broken } }
}

export function warnOfUnlisted(hub: Hub, observer: Observer): void {
  const projects = [...new Set(unlistedUses(hub).map(({ entry }) => entry.project))]
  if (projects.length === 0) return
  warn(
    observer,
    `these projects have no \`allow\` list: ${abridged(projects, 5)}. They can reference any environment variable or file, unless another project already uses it`,
    `list what each project may use in plenum.yaml:  ${projects[0]}: { file: …, allow: { env: [PREFIX_*] } }`,
    'plan-reference-unlisted',
  )
}

async function deniedSources(hub: Hub, client: VaultClient, signal: AbortSignal): Promise<BrokenReference[]> {
  const known = new Set(hub.broken?.map(({ entry, field }) => entry.fields.get(field)))
  const sources = referenceUses(hub.entries).flatMap((use) => {
    const { entry, reference } = use
    const isOutside = reference.kind === 'vault' && isOutsidePath(hub, entry.project, reference.path)
    return isOutside && !known.has(reference) ? { use, path: reference.path } : []
  })
  const denied = await unreadablePaths(
    client,
    hub,
    sources.map(({ path }) => path),
    signal,
  )
  return sources
    .filter(({ path }) => denied.has(path))
    .map(({ use, path }) =>
      brokenReference(use, {
        code: 'plan-reference-denied',
        text: `this token is not allowed to read ${path}`,
        hint: `run ${plenum('apply')} once with a token that can read the path. That run updates the policies, so that the hub's roles can read the path too`,
      }),
    )
}

interface Included {
  readonly desired: readonly Desired[]
  readonly actual: readonly Actual[]
  /** Adds the skipped projects to the plan, with the reason for each. */
  readonly report: (plan: Plan) => Plan
}

/** Removes everything that belongs to a skipped project from both the desired and the actual state. Pure. */
export function withoutLeftOut(hub: Hub, desired: readonly Desired[], actual: readonly Actual[]): Included {
  const projects = projectsLeftOut(hub)
  if (projects.size === 0) return { desired, actual, report: (plan) => plan }
  const folders = [...projects].flatMap((project) => foldersOfProject(hub, project))
  const originals = actual.filter(isEntry).filter(({ deleted, metadata }) => !deleted && !isCopy(metadata))
  const held = new Set(
    originals.map(({ path }) => path).filter((path) => folders.some((one) => path.startsWith(`${one}/`))),
  )
  const [theirs, others] = [
    originals.filter(({ path }) => held.has(path)),
    originals.filter(({ path }) => !held.has(path)),
  ]
  const declared = new Set(
    hub.entries.flatMap(({ kind, id, project }) => (projects.has(project) ? addressOf(kind, id) : [])),
  )
  const wanted = new Set(desired.map(({ address }) => address))
  // An entry of a skipped project must not block another team's entry that has the same ID.
  const ofOthers = new Set(others.map(({ address }) => address))
  const alone = theirs.filter(({ address }) => !ofOthers.has(address))
  const leaving = alone.filter(({ address, keptBy }) => wanted.has(address) && keptBy === undefined)
  const arriving = others.filter(
    ({ address, managed, metadata }) => declared.has(address) && managed && !isImportedOrSynced(metadata),
  )
  const undeclared = alone.filter(({ address }) => !wanted.has(address))
  const frozen = new Set<string>([...declared, ...[...leaving, ...undeclared].map(({ address }) => address)])
  const isTheirDeletion = ({ action, place }: Change): boolean => action === 'delete' && held.has(place?.path ?? '')
  return {
    desired: desired.filter(({ address }) => !frozen.has(address)),
    actual: actual.filter(({ address }) => !frozen.has(address)),
    report: (plan) => ({
      ...plan,
      changes: plan.changes.filter((change) => !isTheirDeletion(change)),
      blocked: [
        ...plan.blocked,
        ...(hub.broken ?? []).map((one) => blockedBy(hub, one, `project ${one.entry.project} is skipped`)),
        ...[...leaving, ...arriving].map(({ kind, address, path }) => ({
          kind,
          address,
          text: `the entry at ${path} was not moved between projects, because this plan skips one of the two projects`,
          hint: "fix the skipped project's references, then apply again",
        })),
      ],
      leftOut: [...projects],
      handingOver: [...(plan.handingOver ?? []), ...arriving.flatMap(({ team }) => team ?? [])],
    }),
  }
}

export function blockedBy(hub: Hub, { entry, field, message }: BrokenReference, consequence: string): Blocked {
  const { kind, id } = entry
  const text = visible(
    `${consequence}: ${formatPosition(message.at, hub.folder)}: ${field}: ${message.text}  [${message.code}]`,
  )
  return { kind, address: addressOf(kind, id), text, hint: message.hint?.replaceAll(/\s*\n\s*/g, '; ') ?? '' }
}
