/**
 * Decides whether a checkout is behind what was applied (decision 0057). It must contain the newest applied commit, or
 * have had everything that this commit declares. Does not write to Vault.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Hub, vaultNameOf } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { type AppliedCommit, type CommitUpdate, isMountReady, type Plan } from '../plan/index.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { readAppliedCommits } from './applied-commits.ts'
import { baseOf, type Checkout, checkoutsOf, digestsAt, editsSince, relationTo, rootOf } from './checkout.ts'
import { type Digests, teamOfDigest } from './declared-digests.ts'

export interface CheckoutOptions extends OperationOptions {
  readonly client: VaultClient
  readonly project?: string | undefined
  /** Set by `ci apply`, which has checked that HEAD is the newest commit of the pipeline's branch. */
  readonly isNewestCommit?: boolean | undefined
  /** A private store follows the checkout. It still records the commit, in case it gets users later. */
  readonly isPrivate: boolean
}

/** @throws {CommandError | VaultError} */
export async function checkCheckout(
  open: OpenHub,
  plan: Plan,
  options: CheckoutOptions,
): Promise<Pick<Plan, 'commits' | 'outdated'>> {
  const { hub } = open
  const { project, isPrivate, isNewestCommit = false } = options
  const checkouts = checkoutsOf(open, project)
  if (checkouts.length === 0) return {}
  const own = project === undefined ? undefined : vaultNameOf(hub, project)
  const others = project === undefined ? hub.projects.map(({ name }) => vaultNameOf(hub, name)) : [undefined]
  const records = isMountReady(plan)
    ? await readRecords(hub, isPrivate ? [own] : [own, ...others], own, options)
    : [{ team: own, commits: [] }]
  const commits: CommitUpdate[] = []
  for (const { team, commits: recorded } of records)
    for (const checkout of checkouts) {
      const { head } = checkout
      const applied = recorded.find(({ repository }) => repository === head.repository)
      if (applied?.id === head.id) continue
      const covered = (digests: Digests): Digests => partOf(digests, checkout, team, own)
      const relation = applied && !isPrivate && !isNewestCommit ? relationTo(checkout, applied) : 'contains'
      if (applied !== undefined && (relation === 'earlier' || relation === 'later')) {
        if (isBehind(checkout, applied, covered)) return { outdated: refusalOf(open, applied, team) }
        if (relation === 'earlier' && isSame(checkout, applied, covered)) continue
      }
      // An apply of the whole hub also replaces a project's commit, which a squash merge may have left behind.
      if (team !== own && (own !== undefined || applied === undefined)) continue
      const declared = isPrivate ? undefined : digestsAt(checkout, head.id)
      const commit = { ...head, root: rootOf(checkout), declared: declared && covered(declared) }
      commits.push({ team, commit, replaces: applied?.id })
    }
  return { commits }
}

/** @throws {CommandError} if the plan was made in a checkout that is behind. */
export function requireCurrentCheckout({ outdated }: Plan): void {
  if (outdated !== undefined)
    throw new CommandError('apply-older-checkout', `nothing was applied: ${outdated.text}`, { hint: outdated.hint })
}

function refusalOf({ environment }: OpenHub, { id, repository }: AppliedCommit, team: string | undefined) {
  const commit = id.slice(0, 8)
  const where = `${environment}${team === undefined ? '' : ` for project ${team}`}`
  return {
    text: `this checkout lacks commit ${commit}${repository && ` of ${repository}`}, which was applied to ${where}`,
    hint: `run \`git pull\`, or merge that commit. To roll it back, use \`git revert\`. If it was abandoned or rewritten, run \`git commit --allow-empty -m "Supersedes ${commit}"\``,
  }
}

/** Keeps the digests that both the record of `team` and an apply of `own` cover. Undefined stands for the hub. */
function partOf(digests: Digests, checkout: Checkout, team: string | undefined, own: string | undefined): Digests {
  const isCovered = (one: string): boolean =>
    checkout.declares(one) && (team ?? one) === one && (one === '' || (own ?? one) === one)
  return Object.fromEntries(Object.entries(digests).filter(([key]) => isCovered(teamOfDigest(key))))
}

type Covered = (digests: Digests) => Digests

function differences(a: Digests, b: Digests): string[] {
  return Object.keys({ ...a, ...b }).filter((key) => a[key] !== b[key])
}

/** A declaration may differ from the applied one only if this history once had that, as after a squash or a rebase. */
function isBehind(checkout: Checkout, applied: AppliedCommit, covered: Covered): boolean {
  const base = baseOf(checkout, applied)
  // All that this clone has is newer than the applied commit.
  if (base === undefined && checkout.isShallow) return false
  const wanted = digestsAt(checkout, applied.id) ?? applied.declared
  if (wanted === undefined) return true
  let unseen = differences(covered(wanted), covered(digestsAt(checkout, undefined) ?? {}))
  for (const commit of editsSince(checkout, base)) {
    if (unseen.length === 0) break
    const had = digestsAt(checkout, commit)
    unseen = unseen.filter((key) => had === undefined || had[key] !== wanted[key])
  }
  return unseen.length > 0
}

function isSame(checkout: Checkout, applied: AppliedCommit, covered: Covered): boolean {
  const wanted = digestsAt(checkout, applied.id) ?? applied.declared ?? {}
  return differences(covered(wanted), covered(digestsAt(checkout, checkout.head.id) ?? {})).length === 0
}

/** Reads the records of `teams`, where undefined stands for the hub. Omits the records that the token may not read. */
async function readRecords(
  hub: Hub,
  teams: readonly (string | undefined)[],
  own: string | undefined,
  { client, observer, signal }: CheckoutOptions,
) {
  // A team can write its own record, so a damaged one must not fail the plan for the whole hub.
  const ignore = (path: string): void =>
    warn(observer, `ignoring ${path}, which is damaged`, undefined, 'record-damaged')
  const read = await mapBounded(teams, client.pace, async (team) => {
    const commits = await readAppliedCommits({ client, hub, signal }, team, team && team !== own ? ignore : undefined)
    return commits === 'hidden' ? [] : [{ team, commits }]
  })
  if (read.some(({ length }) => length === 0))
    warn(
      observer,
      'this token may not read which commit was applied last, so an outdated checkout is not detected',
      `ask the hub's operator to run ${plenum('apply')}`,
      'apply-left-to-operator',
    )
  return read.flat()
}
