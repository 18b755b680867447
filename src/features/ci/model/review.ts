/**
 * Collects the changes that a pull request's reviewer needs to see in addition to the plan: where values come from,
 * which team owns an entry, and who may read it. Pure.
 */
import { relative } from 'node:path'
import { table } from '../../../base/text/table.ts'
import { type Address, addressOf } from '../../../core/plan/index.ts'
import {
  type BrokenReference,
  brokenReference,
  contestRefusal,
  contestsOf,
  type DeclaredEntry,
  describeReference,
  guardOf,
  isLinked,
  realPath,
  type ReferenceUse,
  referenceUses,
  type ResolveOptions,
  sourceName,
  unlistedUses,
  vaultNameOf,
} from '../../../hub/index.ts'

export type ReferenceChange = {
  readonly address: Address
  readonly project: string
  readonly field: string
  readonly kind: 'env' | 'file' | 'vault'
  /** The reference as displayed, such as `$NAME`, `file keys/a.pem` or `password of company/proxy`. */
  readonly reference: string
  /**
   * The `env`, `file` or `vault` reference that the same field of the same project has on the target branch. Null if
   * there is none.
   */
  readonly before: string | null
}

export type Move = { readonly address: Address; readonly from: string; readonly to: string }

/** `all`, or the other projects that may read the entry. */
type Sharing = 'all' | string[]

export type SharingChange = {
  readonly address: Address
  readonly project: string
  readonly from: Sharing
  readonly to: Sharing
}

/**
 * An environment variable or file that changes hands in this branch: one project stops using it, and another project
 * refers to it.
 */
export type Takeover = Omit<ReferenceChange, 'before' | 'kind'> & { readonly from: string }

export interface Review {
  readonly references: ReferenceChange[]
  readonly takeovers: Takeover[]
  /**
   * The entries that this branch newly declares as `external`. Such a declaration reserves the ID for the project. If a
   * value with that ID is later imported or saved in Airflow, the project will own it.
   */
  readonly claims: { readonly address: Address; readonly project: string }[]
  readonly moves: Move[]
  readonly sharing: SharingChange[]
}

interface Revisions {
  /** Undefined if the target branch has no usable hub. */
  readonly base: ResolveOptions | undefined
  readonly head: ResolveOptions
  /** The project to review. Default: all projects. */
  readonly project: string | undefined
}

const addressOfEntry = ({ kind, id }: DeclaredEntry): Address => addressOf(kind, id)

/** Returns the name that an entry's team has in Vault. This name stays the same when the project is renamed. */
const teamOf = ({ hub }: ResolveOptions, { project }: DeclaredEntry): string => vaultNameOf(hub, project)

export function reviewOf({ base, head, project }: Revisions): Review {
  const earlier = new Map(base?.hub.entries.map((entry) => [addressOfEntry(entry), entry]))
  const placeOf = (revision: ResolveOptions, { entry, field }: ReferenceUse): string =>
    JSON.stringify([teamOf(revision, entry), addressOfEntry(entry), field])
  const before = new Map(base && referenceUses(base.hub.entries).map((use) => [placeOf(base, use), nameOf(base, use)]))
  const entries = head.hub.entries.filter((entry) =>
    [undefined, entry.project, earlier.get(addressOfEntry(entry))?.project].includes(project),
  )
  const references = referenceUses(entries).flatMap((use): ReferenceChange[] => {
    const { entry, field } = use
    const [old = null, reference] = [before.get(placeOf(head, use)), nameOf(head, use)]
    const address = addressOfEntry(entry)
    return old === reference
      ? []
      : [{ address, project: entry.project, field, kind: use.reference.kind, reference, before: old }]
  })
  const moves = entries.flatMap((entry): Move[] => {
    const address = addressOfEntry(entry)
    const old = earlier.get(address)
    const isMoved = base !== undefined && old !== undefined && teamOf(base, old) !== teamOf(head, entry)
    return isMoved ? [{ address, from: old.project, to: entry.project }] : []
  })
  const sharing = entries.flatMap((entry): SharingChange[] => {
    const address = addressOfEntry(entry)
    const [from, to] = [sharingOf(earlier.get(address)), sharingOf(entry)]
    return JSON.stringify(from) === JSON.stringify(to) ? [] : [{ address, project: entry.project, from, to }]
  })
  const claims = entries.flatMap((entry) => {
    const address = addressOfEntry(entry)
    return entry.external && !earlier.has(address) ? { address, project: entry.project } : []
  })
  const takeovers = base === undefined || project !== undefined ? [] : takeoversOf(base, head)
  return { references, takeovers, claims, moves, sharing }
}

/**
 * Finds environment variables and files that pass from one team to another in this branch. This is allowed, but needs
 * review: the variable or file may still contain the previous team's secret.
 */
function takeoversOf(base: ResolveOptions, head: ResolveOptions): Takeover[] {
  const uses = unlistedUses(head.hub)
  const contested = new Set(contestsOf(head, uses).map(({ reference }) => reference))
  const free = uses.filter(({ reference }) => !contested.has(reference))
  return contestsOf(base, free).flatMap((use): Takeover[] => {
    const { entry, field, rivals } = use
    const address = addressOfEntry(entry)
    const from = rivals.find(
      (one) => teamOf(base, one.entry) !== teamOf(head, entry) && addressOfEntry(one.entry) !== address,
    )?.entry.project
    return from === undefined ? [] : [{ address, project: entry.project, field, reference: nameOf(head, use), from }]
  })
}

function sharingOf(entry: DeclaredEntry | undefined): Sharing {
  const sharedWith = entry?.sharedWith ?? []
  return sharedWith === 'all' ? sharedWith : [...new Set(sharedWith)].sort()
}

/**
 * Describes a reference. For a symlink, includes the target: a pull request could point the link at another file
 * without changing the reference.
 */
function nameOf(revision: ResolveOptions, { reference }: ReferenceUse): string {
  const { hub, files } = revision
  const name = describeReference(reference, hub)
  if (reference.kind !== 'file' || !isLinked(revision, reference.path)) return name
  return `${name}, a link to ${relative(realPath(hub.folder, files), realPath(reference.path, files))}`
}

/**
 * Returns the references that an apply would reject. `added` lists the rejections that this branch causes, and
 * `existing` lists the ones already on the target branch. The lists are separate so that an existing problem does not
 * block other teams' pull requests.
 */
export function refusalsOf({ base, head, project }: Revisions): Record<'added' | 'existing', BrokenReference[]> {
  const keyOf = (revision: ResolveOptions, { entry, reference }: ReferenceUse): string => {
    const name = reference.kind === 'file' ? realPath(reference.path, revision.files) : sourceName(reference)
    return JSON.stringify([teamOf(revision, entry), reference.kind, name])
  }
  const refusalIn = (revision: ResolveOptions, { entry, reference }: ReferenceUse) =>
    guardOf(revision).refusal(entry.project, reference)
  const wasRefused = new Map(
    base && referenceUses(base.hub.entries).map((use) => [keyOf(base, use), refusalIn(base, use) !== undefined]),
  )
  const added: BrokenReference[] = []
  const existing: BrokenReference[] = []
  for (const use of referenceUses(head.hub.entries.filter((entry) => (project ?? entry.project) === entry.project))) {
    const refusal = refusalIn(head, use)
    const list = wasRefused.get(keyOf(head, use)) === true ? existing : added
    if (refusal !== undefined) list.push(brokenReference(use, refusal))
  }
  // A pipeline for a single team receives only that team's secrets, so there is no need to check for conflicts with
  // other teams.
  const unlisted = project === undefined ? unlistedUses(head.hub) : []
  const fresh = unlisted.filter((use) => !wasRefused.has(keyOf(head, use)) && refusalIn(head, use) === undefined)
  return { added: [...added, ...contestsOf(head, fresh).map((one) => contestRefusal(head.hub, one))], existing }
}

/**
 * Renders the review as sections that each end with a blank line. Returns an empty string if there is nothing to
 * review.
 */
export function reviewText({ references, takeovers, claims, moves, sharing }: Review): string {
  const named = (address: Address): string => address.replace(':', ' ')
  const readers = (one: Sharing): string => (one === 'all' ? 'all teams' : one.join(', ') || 'nobody')
  const sections: [string, string[][]][] = [
    [
      'New or changed references',
      references.map(({ project, address, field, reference, before }) => [
        project,
        named(address),
        `${field}: ${reference}${before === null ? '' : ` (was ${before})`}`,
      ]),
    ],
    [
      "References that may get another team's value",
      takeovers.map(({ project, address, field, reference, from }) => [
        project,
        named(address),
        `${field}: ${reference}, which project ${from} no longer uses`,
      ]),
    ],
    ['New external entries', claims.map(({ project, address }) => [project, named(address)])],
    ['Moves between teams', moves.map(({ address, from, to }) => [named(address), `from ${from} to ${to}`])],
    [
      'Changes in sharing',
      sharing.map(({ project, address, from, to }) => [
        project,
        named(address),
        `shared with ${readers(to)} (was ${readers(from)})`,
      ]),
    ],
  ]
  return sections
    .filter(([, rows]) => rows.length > 0)
    .map(([heading, rows]) => [`${heading}:`, ...table(rows).map((line) => `  ${line}`), '\n'].join('\n'))
    .join('')
}
