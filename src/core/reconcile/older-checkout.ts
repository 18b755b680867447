/**
 * Decides which removals a checkout may make (decision 0057). It must contain the newest applied commit, or a later
 * commit that still declared everything that is to be removed. Does not write to Vault.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, type Hub, type HubAccess, vaultNameOf } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { readCatalog } from '../apply/applied-catalog.ts'
import {
  type Address,
  addressOf,
  type AppliedCommit,
  type CommitUpdate,
  type HeldRemoval,
  isMountReady,
  type Plan,
} from '../plan/index.ts'
import { declaredBy, type Removal } from '../plan/removals.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { readAppliedCommits } from './applied-commits.ts'
import { type Checkout, checkoutsOf, relationTo, revisionsSince, rootOf } from './checkout.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface CheckoutOptions extends OperationOptions {
  readonly client: VaultClient
  readonly access: HubAccess
  readonly overwrite: boolean
  readonly project?: string | undefined
  /** Set by `ci apply`, which has checked that HEAD is the newest commit of the pipeline's branch. */
  readonly isNewestCommit?: boolean | undefined
}

export interface CheckoutVerdict extends Pick<Plan, 'commits' | 'outdated'> {
  readonly held: ReadonlyMap<Address, HeldRemoval>
}

const olderHint = (): string =>
  `pull or merge that commit. To apply this checkout anyway, run ${plenum('apply --overwrite')}`

/** @throws {CommandError | VaultError} */
export async function checkCheckout(
  open: OpenHub,
  plan: Plan,
  planned: readonly Removal[],
  options: CheckoutOptions,
): Promise<CheckoutVerdict> {
  const { project, overwrite, isNewestCommit = false, observer } = options
  const held = new Map<Address, HeldRemoval>()
  const checkouts = checkoutsOf(open, project).filter(({ isShallow }) => isNewestCommit || !isShallow)
  if (checkouts.length === 0) return { held }
  const own = project === undefined ? undefined : vaultNameOf(open.hub, project)
  const teams = isNewestCommit ? [own] : [undefined, own, ...planned.map(({ team }) => own ?? team)]
  const records = isMountReady(plan)
    ? await readRecords(open.hub, [...new Set(teams)], own, options)
    : [{ team: own, commits: [] }]
  const commits: CommitUpdate[] = []
  const outdated: Removal[][] = []
  for (const { team, commits: recorded } of records)
    for (const checkout of checkouts) {
      const { head } = checkout
      const applied = recorded.find(({ repository }) => repository === head.repository)
      if (applied?.id === head.id) continue
      const relation = applied === undefined || isNewestCommit ? 'contains' : relationTo(checkout, applied)
      const isMissing = applied !== undefined && (relation === 'earlier' || relation === 'later')
      const lost = isMissing ? await unintended({ checkout, applied, team: team ?? own, planned }, options) : []
      const text = `this checkout lacks commit ${applied?.id.slice(0, 8)}${head.repository && ` of ${head.repository}`}, which was applied to ${open.environment}`
      if (lost.length > 0 && !overwrite) {
        for (const { address } of lost) held.set(address, { text, hint: olderHint() })
        outdated.push(lost)
        continue
      }
      if (lost.length > 0)
        warn(observer, `${text}; --overwrite applies its removals anyway`, undefined, 'apply-older-checkout')
      const isRecorded = lost.length > 0 ? (own ?? team) === team : team === own && relation !== 'earlier'
      if (isRecorded) commits.push({ team, commit: { ...head, root: rootOf(checkout) }, replaces: applied?.id })
    }
  const [why] = held.values()
  const ofHeld = [...new Set(outdated.flat().flatMap(({ team }) => team ?? []))]
  return { held, commits, ...(why && { outdated: { ...why, teams: ofHeld } }) }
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

interface MissingCommit {
  readonly checkout: Checkout
  readonly applied: AppliedCommit
  /** Set if only this project is concerned. */
  readonly team: string | undefined
  readonly planned: readonly Removal[]
}

/** Returns the removals that the missing commit may account for. */
async function unintended(
  { checkout, applied, team, planned }: MissingCommit,
  { client, access, project, signal }: CheckoutOptions,
): Promise<Removal[]> {
  const { hub, environment } = checkout.open
  const covers = (one: string | undefined): boolean =>
    (team ?? one) === one && (checkout.teams?.includes(one ?? '') ?? true)
  const teams = hub.projects.map(({ name }) => vaultNameOf(hub, name)).filter(covers)
  // A plan leaves external and drifted entries alone, but the apply would still narrow the catalog and user policies.
  const published = await mapBounded(teams, client.pace, async (name) =>
    ((await readCatalog(client, hub, name, signal)) ?? [])
      .filter(({ kind }) => ['connection', 'variable', 'secret'].includes(kind))
      .flatMap(({ kind, id, fields }): Removal[] => {
        const whole = { kind, address: addressOf(kind, id), team: name }
        return [whole, ...Object.keys(fields).map((field) => ({ ...whole, field }))]
      }),
  )
  const ofPlan = new Set(planned.map(({ address }) => address))
  const isDeclared = declaredBy(hub, access)
  const removals = [
    ...planned.filter((one) => project !== undefined || covers(one.team)),
    ...published.flat().filter((one) => !ofPlan.has(one.address) && !isDeclared(one)),
  ]
  if (removals.length === 0) return []
  for (const revision of revisionsSince(checkout, applied))
    if (removals.every(declaredBy(revision, accessOf(revision, revision.environments.get(environment))))) return []
  return removals
}
