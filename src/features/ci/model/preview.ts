/**
 * Computes the plan for a branch without reading any secret values. Pure.
 *
 * It runs the normal planner with substitute inputs. Each field's reference, such as the name of an environment
 * variable, is used in place of its value. The target branch's declarations are used in place of Vault's data, policies
 * and roles. Vault's metadata shows which entries exist and who wrote them last.
 */
import {
  accessOf,
  accessOfProject,
  guardOf,
  isMarkedFor,
  type PipelineScope,
  type Reference,
  type ResolveOptions,
  WRITTEN_VERSION,
} from '../../../hub/index.ts'
import {
  type Actual,
  type ActualEntry,
  type Address,
  addressOf,
  type Blocked,
  blockedRow,
  type Desired,
  type DesiredEntry,
  type DesiredField,
  desiredState,
  type Drift,
  entryMarks,
  isEmptyPlan,
  makePlan,
  type Paint,
  type Plan,
  renderPlan,
  renderRows,
} from '../../../core/plan/index.ts'
import { fingerprint, type FingerprintKey, sensitive, visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { type PinnedChange, pinnedChangeText } from '../../../hub/formats/pinned-changes.ts'
import { type Review, reviewText } from './review.ts'

/** The hub as of one commit. */
export type Revision = ResolveOptions

export type Stored = Pick<ActualEntry, 'version' | 'deleted' | 'metadata' | 'changedAt'> | 'absent' | 'hidden'

export function declaredState(revision: Revision, scope: PipelineScope, key: FingerprintKey): Desired[] {
  const { hub, files } = revision
  const { environment, project } = scope
  const access = accessOf(hub, hub.environments.get(environment))
  const settings = desiredState(hub, project === undefined ? access : accessOfProject(access, project), [], key)
  const fieldOf = (owner: string, reference: Reference): DesiredField => {
    if (reference.kind === 'generate' || reference.kind === 'prompt') return { kind: 'keep' }
    const isRead = reference.kind === 'file' && guardOf(revision).refusal(owner, reference) === undefined
    const content = isRead ? files.read(reference.path) : undefined
    return { kind: 'exact', fingerprint: fingerprint(sensitive(JSON.stringify([reference, content])), key) }
  }
  const entries = hub.entries
    .filter((entry) => project === undefined || entry.project === project)
    .map((entry): DesiredEntry => {
      const { kind, id, path, external, formerIds } = entry
      const fields = new Map([...entry.fields].map(([name, reference]) => [name, fieldOf(entry.project, reference)]))
      return {
        kind,
        address: addressOf(kind, id),
        path,
        external,
        formerIds,
        fields,
        metadata: entryMarks(hub, { entry }),
      }
    })
  return [...settings.filter(({ kind }) => kind === 'policy' || kind === 'role'), ...entries]
}

/**
 * Returns every entry that either commit declares. If both declare an entry, uses its path on the target branch,
 * because Vault stores it there until the merge.
 */
export function entriesOf(before: readonly Desired[], after: readonly Desired[]): DesiredEntry[] {
  return [...new Map([...after, ...before].filter((one) => 'path' in one).map((one) => [one.address, one])).values()]
}

interface Compared {
  readonly hub: string
  readonly before: readonly Desired[]
  readonly after: readonly Desired[]
  /** Vault's metadata for each entry. Empty in offline mode. */
  readonly stored: ReadonlyMap<Address, Stored>
  readonly key: FingerprintKey
}

export function previewPlan({ hub, before, after, stored, key }: Compared): Plan {
  const earlier = new Set(before)
  const kept = fingerprint(sensitive('kept'), key)
  const had = new Set(before.map(({ address }) => address))
  const renamed = new Map(
    entriesOf([], after).flatMap(({ kind, address, formerIds = [] }) =>
      formerIds.flatMap((id) =>
        had.has(addressOf(kind, id)) ? [[addressOf(kind, id), { address, formerId: id }] as const] : [],
      ),
    ),
  )
  const newIds = new Set(renamed.values().map(({ address }) => address))
  const entries = entriesOf(before, after).flatMap((entry): Actual[] => {
    const { kind, address, path } = entry
    if (newIds.has(address) && !stored.has(address)) return []
    const found = stored.get(address) ?? (earlier.has(entry) || entry.external ? asApplied(entry) : 'absent')
    if (typeof found === 'string') return found === 'hidden' ? [{ kind: 'hidden', address }] : []
    const known = earlier.has(entry) ? [...entry.fields] : []
    const fields = new Map(known.map(([name, one]) => [name, one.kind === 'exact' ? one.fingerprint : kept]))
    return [
      { kind, address, path, ...found, fields, managed: isMarkedFor(found.metadata, hub), ...renamed.get(address) },
    ]
  })
  const settings = before.filter((one) => 'settings' in one).map((one) => ({ ...one, managed: true }))
  const plan = makePlan(after, [...settings, ...entries], { overwrite: false, shadowing: [] })
  // The version of an entry is unknown unless it was read from Vault.
  const changes = plan.changes.map((change) => (stored.has(change.address) ? change : { ...change, cas: 0 }))
  // So is the value of an entry that was `external` until this branch.
  const drifted = plan.drifted.filter(({ address }) => stored.has(address))
  const unknown = plan.drifted.filter(({ address }) => !stored.has(address)).map(({ address }) => address)
  return withDrift({ ...plan, changes, drifted, hidden: [...plan.hidden, ...unknown] }, stored)
}

function asApplied({ external, metadata }: DesiredEntry): Stored {
  return { version: 1, deleted: false, changedAt: 0, metadata: external ? {} : { ...metadata, [WRITTEN_VERSION]: '1' } }
}

/**
 * Reports an entry as drifted if its latest version was written outside Plenum. The preview cannot read values, so it
 * must assume that this write changed the value.
 */
function withDrift(plan: Plan, stored: Compared['stored']): Plan {
  const drifted = plan.changes.flatMap(({ action, kind, address, fields }): Drift[] => {
    const found = stored.get(address)
    if (action !== 'mark' || typeof found !== 'object' || fields.every(({ field }) => field !== WRITTEN_VERSION))
      return []
    return [{ kind, address, reason: 'changed', version: found.version, changedAt: found.changedAt, fields: [] }]
  })
  const addresses = new Set(drifted.map(({ address }) => address))
  const changes = plan.changes.filter(({ address }) => !addresses.has(address))
  return { ...plan, changes, drifted: [...plan.drifted, ...drifted] }
}

const UNPAINTED: Paint = { good: String, bad: String, warn: String, dim: String, bold: String }

export interface BranchPlan extends Plan {
  readonly review: Review
  readonly pinned: readonly PinnedChange[]
  /** The `env`, `file` and `vault` references that `plenum ci apply` would reject after the merge. */
  readonly refused: readonly Blocked[]
}

/**
 * Renders the plan as text. The items that need review come first, so that they survive when a long comment is
 * truncated.
 */
export function previewText(
  { review, pinned, refused, ...plan }: BranchPlan,
  how: { readonly all: boolean; readonly offline: boolean; readonly now: number },
): string {
  const none = pinned.length === 0 ? 'no changes found' : 'no entry, policy or role changes'
  const rows = isEmptyPlan(plan) ? none : renderPlan(plan, { ...how, paint: UNPAINTED })
  const why = how.offline
    ? `only Vault has the value of ${visible(plan.hidden.join(', '))}`
    : 'access denied to the Vault role for pull requests'
  const unseen = plan.hidden.length === 0 ? '' : `\n${plan.hidden.length} not compared: ${why}`
  const compared = how.offline ? 'the target branch; Vault was not queried' : "the target branch and Vault's metadata"
  const heading = `${plural(refused.length, 'reference')} would be rejected after the merge\n\n`
  const refusals =
    refused.length === 0 ? '' : renderRows([refused.map(blockedRow)], heading, { ...how, paint: UNPAINTED })
  return `${pinnedText(pinned)}${refusals}${reviewText(review)}${rows}${unseen}\n\ncompared with ${compared}\nvalues are compared only after the merge`
}

function pinnedText(changes: readonly PinnedChange[]): string {
  if (changes.length === 0) return ''
  const heading = 'Changes to the maintenance service, which take effect only when an operator updates it:'
  return [heading, ...changes.map((one) => `  ${pinnedChangeText(one)}`), '\n'].join('\n')
}

/** GitHub limits a comment to 65,536 characters. */
const MAX_COMMENT_LENGTH = 60_000

/**
 * Builds the pull request comment. The first line never changes, so that a later run can find and update the comment.
 * The plan goes in an indented code block, because backticks in a name could close a fenced block.
 */
export function commentText(name: string, preview: string): string {
  const block = preview.replaceAll(/^/gm, '    ')
  const cut = block.length > MAX_COMMENT_LENGTH ? `${block.slice(0, MAX_COMMENT_LENGTH)}…` : block
  return `### Plan of \`${name}\`\n\n${cut}\n\nSee the job log for the full plan.`
}
