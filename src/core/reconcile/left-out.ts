/**
 * Where teams are apart, a broken reference fails its own project and no other. A plan of the whole hub leaves that
 * project out: its entries and its catalog stay as they are.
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
  isBroughtIn,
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

/** The entries of the projects that are not left out. @throws {HubReferenceError} */
export function resolveIncluded(open: OpenHub): ResolvedEntry[] {
  const leftOut = projectsLeftOut(open.hub)
  return resolveEntries(
    open,
    open.hub.entries.filter(({ project }) => !leftOut.has(project)),
  )
}

/**
 * Adds the broken references that only Vault shows. In the returned hub, a project that is left out lacks these
 * references and any new copies, so that no policy grants access to their paths.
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
  // A reference is reported for its first fault only.
  const byField = new Map(found.toReversed().map((one) => [`${one.entry.path} ${one.field}`, one]))
  const broken = found.filter((one) => byField.get(`${one.entry.path} ${one.field}`) === one)
  // In the step to `teams: apart`, a project that stayed behind would lose its readers.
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
    `no allow list for ${abridged(projects, 5)}: a project's file can read any variable or file that no other project uses`,
    `list what each may use in plenum.yaml:  ${projects[0]}: { file: …, allow: { env: [PREFIX_*] } }`,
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
        text: `this token may not read ${path}`,
        hint: "apply once with a token that may read it, which also adds the path to the policies of the hub's roles",
      }),
    )
}

interface Included {
  readonly desired: readonly Desired[]
  readonly actual: readonly Actual[]
  /** Adds to the plan what was left out, and why. */
  readonly report: (plan: Plan) => Plan
}

/** Takes the things of the projects that are left out off both sides of a comparison. Pure. */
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
  // Another team's entry does not wait because a failing team has stored one of the same id.
  const ofOthers = new Set(others.map(({ address }) => address))
  const alone = theirs.filter(({ address }) => !ofOthers.has(address))
  const leaving = alone.filter(({ address, keptBy }) => wanted.has(address) && keptBy === undefined)
  const arriving = others.filter(
    ({ address, managed, metadata }) => declared.has(address) && managed && !isBroughtIn(metadata),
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
        ...(hub.broken ?? []).map((one) => blockedBy(hub, one, `project ${one.entry.project} is left out`)),
        ...[...leaving, ...arriving].map(({ kind, address, path }) => ({
          kind,
          address,
          text: `not moved from ${path}, because one of the two projects is left out`,
          hint: "fix that project's references, and apply again",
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
