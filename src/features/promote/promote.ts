/**
 * Promotes entries from one environment to another: plans, asks for approval, writes and verifies. If the target is
 * missing the hub's mount, policies or roles, they are created first.
 *
 * Invariant: the source is only read, nothing is deleted in the target, and values stay in memory.
 */
import { nearestWord } from '../../airflow/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, type DeclaredEntry } from '../../hub/index.ts'
import type { Change, Plan } from '../../core/plan/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import { VaultError } from '../../vault/index.ts'
import { executePlan } from '../../core/reconcile/execute-plan.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { warnOfWrittenExpiry } from '../../core/reconcile/expiry.ts'
import { RevokedValues } from '../../core/replaced/index.ts'
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import { pointerError } from '../../core/entries/env-vars.ts'
import { needsDeclaration } from '../../core/entries/summary.ts'
import { parseName, envVarNamed } from '../../core/entries/find.ts'
import { CommandError, describeFailure, type Problem } from '../../base/findings/failure.ts'
import { authoredMount } from '../../core/runtime/author.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import { expiryWarning } from '../../core/store/index.ts'
import { kvState } from '../../vault/kv2-mount.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { requireAllowedReferences } from '../../core/reconcile/new-references.ts'
import { withLease } from '../../core/lease/lease.ts'
import { publishHub, publishNames } from '../../core/reconcile/publish.ts'
import { publishIndexes } from '../publish/index.ts'
import { copyEntry } from './copy-entry.ts'
import { warnOfPeopleLeftBehind } from './left-behind.ts'
import { pendingRenames } from './pending-renames.ts'
import { planEntry, type PlannedEntry, type PromotionContext, type PromotionStep } from './plan-entry.ts'
import { askTargetValues, type TargetPrompts } from './reused-values.ts'
import { addressOfEntry, pathIn, requireSeen, type Side, type SideOptions, withSide } from './side.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { requireSplit } from '../../core/apply/unsplit.ts'
import { isEnvVarEntry, isPointer } from '../../hub/env-var-entry.ts'
import { isOnlyHere } from './only-there.ts'
import { entriesWithId } from '../../hub/pages.ts'
import { hasCheckout } from '../../core/runtime/visitor.ts'

export interface PromoteOptions extends SideOptions {
  /** The entries and environment variables to promote, each as an id or as `variable:id`. Defaults to all entries. */
  readonly ids?: readonly string[] | undefined
  readonly project?: string | undefined
  /** Skips the entries that the source's token may not see, with a warning. Default false. */
  readonly skipsHidden?: boolean | undefined
  /** Copies only the latest version of each entry. Default false. */
  readonly newest?: boolean | undefined
  /** Gives the target the source's secrets and loopback hosts, instead of holding those entries back. Default false. */
  readonly shareSecrets?: boolean | undefined
  /** Like `shareSecrets`, and also for overridden fields, to move an environment. Asks for no values. Default false. */
  readonly exact?: boolean | undefined
  /**
   * Also overwrites values that were set directly in the target. Values that were entered during a promotion are
   * overwritten only if `ids` names the entry. Default false.
   */
  readonly overwrite?: boolean | undefined
  /** Returns the plan without executing it. Default false. */
  readonly dryRun?: boolean | undefined
  /** Lets the user enter the target's own hosts and secrets before `approve`. Not used in a dry run. */
  readonly prompts?: TargetPrompts | undefined
  /** Asks the user to approve the plan. Called only if the plan would write something. */
  readonly approve: (plan: PromotionPlan) => Promise<boolean>
}

export interface PromotionPlan {
  readonly formatVersion: 1
  readonly from: string
  readonly to: string
  /** The URL of the target Vault. */
  readonly address: string
  /** The changes that create the mount, auth method, policies and roles missing from the target. */
  readonly setUp: readonly Change[]
  readonly steps: readonly PromotionStep[]
}

export interface Promotion {
  readonly plan: PromotionPlan
  readonly status: 'unchanged' | 'planned' | 'declined' | 'done' | 'unfinished'
  /** The entries that were written and verified, as `kind:id`. */
  readonly verified: readonly string[]
  readonly failed: readonly (Problem & { readonly address: string })[]
  /** The number of entries that were not attempted because of an interruption or an outage. */
  readonly left: number
}

/**
 * Promotes entries. `from` and `to` are the same hub, opened for two different environments.
 * @throws {CommandError | VaultError}
 */
export async function promote(from: OpenHub, to: OpenHub, options: PromoteOptions): Promise<Promotion> {
  const { project, dryRun = false, exact = false } = options
  if (project !== undefined) requireProject(to.hub, project)
  const how = { ...options, all: [from, to] }
  // An entry that only some environments declare has no value of their own in plenum.yaml.
  const isInBoth = (one: DeclaredEntry): boolean =>
    isOnlyHere(one) && [from, to].every(({ hub }) => entriesWithId(hub, one.id).some(({ kind }) => kind === one.kind))
  const seen = (side: Side): Side => withoutOverrideMarks(side, (one) => exact || isInBoth(one))
  return withSide(from, { ...how, readOnly: true }, (source) =>
    withSide(to, { ...how, readOnly: dryRun }, (target) => promoteBetween(seen(source), seen(target), options)),
  )
}

/** Each entry keeps what its override declares, but no longer counts as its environment's own. */
function withoutOverrideMarks(side: Side, isChosen: (declared: DeclaredEntry) => boolean): Side {
  const entries = [...side.entries].map(([path, entry]): [string, Entry] => {
    if (entry.declared === undefined || !isChosen(entry.declared)) return [path, entry]
    const { override: _, ...declared } = entry.declared
    return [path, { ...entry, declared }]
  })
  return { ...side, entries: new Map(entries) }
}

async function promoteBetween(from: Side, to: Side, options: PromoteOptions): Promise<Promotion> {
  const { project, ids = [], dryRun = false, exact = false, approve, prompts } = options
  for (const side of [from, to]) await requireSplit(side, project)
  const entries = await selectEntries(from, to, {
    ...options,
    ids: ids.map((id) => idToPromote(from, to, id, project)),
  })
  await requireAllowedReferences(
    to,
    entries.flatMap(({ path }) => to.entries.get(path)?.declared ?? []),
  )
  const settings = to.visitor === undefined ? await planSetUp(to) : { changes: [] }
  const shares = exact || options.shareSecrets === true || isDevelopment(to.environment)
  const planWith = (choices: Pick<PromotionContext, 'shares' | 'answers'>): Promise<PlannedEntry[]> =>
    planEntries(entries, from, to, options, choices)
  const asks = prompts !== undefined && !dryRun && !exact
  // The questions are about what the target would get if nothing were held back.
  let planned = await planWith({ shares: shares || asks, answers: new Map() })
  if (asks) {
    const answers = await askTargetValues(planned, { ...prompts, shares }, to.observer)
    // Plan all entries again, because others may refer to an entered value.
    if (answers.size > 0 || !shares) planned = await planWith({ shares, answers })
  }
  const plan: PromotionPlan = {
    formatVersion: 1,
    from: from.environment,
    to: to.environment,
    address: to.endpoint.address,
    setUp: settings.changes,
    steps: planned.map(({ step }) => step).sort((a, b) => (addressOfEntry(a) < addressOfEntry(b) ? -1 : 1)),
  }
  const work = planned.filter(({ step }) => ['create', 'update', 'mark'].includes(step.action))
  const nothing = { plan, verified: [], failed: [], left: 0 }
  if (work.length + plan.setUp.length === 0) return { ...nothing, status: 'unchanged' }
  for (const { source, target, due } of work) {
    const expiry = expiryWarning(kvState(target.path, target.stored), kvState(target.path, source?.stored))
    if (source !== undefined && due.length > 0 && expiry !== undefined) warn(to.observer, expiry)
    if (source !== undefined && target.declared === undefined && needsDeclaration(from.hub, source))
      warn(
        to.observer,
        `${titleOf(target)} is not declared in this plenum.yaml, so ${plenum('apply', to.environment)} will delete it`,
        'merge the branch that declares the entry before the next apply',
      )
  }
  if (ids.length === 0 && ![...to.entries.values()].some(({ stored }) => isLive(stored)))
    await warnOfPeopleLeftBehind(from, to)
  if (dryRun) return { ...nothing, status: 'planned' }
  if (!(await approve(plan))) return { ...nothing, status: 'declined' }
  // The set-up has its own lease, because a new Vault cannot store one until the mount exists.
  if (plan.setUp.length > 0) await withLease(to, { project }, () => setUp(to, plan.setUp))
  const [first, ...others] = new Set(work.map(({ target }) => target.project))
  const leased = project ?? (ids.length > 0 && others.length === 0 ? first : undefined)
  return withLease(to, { project: leased }, async () => {
    // Publish the hub's declarations to the target Vault before copying the entries. In the reverse order, an
    // interrupted run could leave them unpublished: a retry would find nothing to copy and return early.
    if (ids.length === 0) await publishHub(to.hub, { ...to, project })
    const result = await copyAll(work, from.environment, to)
    const paths = new Set(work.flatMap(({ target }) => (isEnvVarEntry(target) ? target.path : [])))
    if (paths.size > 0 && hasCheckout(to))
      await publishNames(to.hub, { project: leased, isPending: true, scope: ({ path }) => paths.has(path) }, to)
    if (ids.length === 0 && result.left === 0) await publishIndexes(to, project)
    return { plan, status: result.verified.length === work.length ? 'done' : 'unfinished', ...result }
  })
}

/** An entry's ID comes first, unless the name starts with `env:`. @throws {CommandError} */
function idToPromote(from: Side, to: Side, name: string, project: string | undefined): string {
  if ([to, from].some(({ entries }) => [...entries.values()].some(({ id }) => id === name))) return name
  const variable = envVarNamed(
    { entries: to.hub.entries.filter((one) => one.project === (project ?? one.project)) },
    name,
  )
  if (variable === undefined) return name
  if (isPointer(variable)) throw pointerError(to, variable, 'promote')
  return `secret:${variable.entry.id}`
}

/** Returns the entries to promote, each with its path in the target. */
async function selectEntries(
  from: Side,
  to: Side,
  { ids = [], project, skipsHidden }: PromoteOptions,
): Promise<Entry[]> {
  const names = ids.map(parseName)
  const fits = ({ kind, id }: (typeof names)[number], entry: Entry): boolean =>
    id === entry.id && (kind ?? entry.kind) === entry.kind
  const isOfProject = (entry: Entry): boolean => project === undefined || entry.project === project
  const isAsked = (entry: Entry): boolean =>
    isOfProject(entry) && (ids.length === 0 || names.some((name) => fits(name, entry)))
  const skipped = new Set(skipsHidden === true ? from.hidden.filter(isAsked).map(addressOfEntry) : [])
  if (skipped.size > 0)
    warn(to.observer, `you are not allowed to see ${abridged([...skipped], 8)} in ${from.environment}`)
  const isWanted = (entry: Entry): boolean => isAsked(entry) && !skipped.has(addressOfEntry(entry))
  for (const side of [from, to]) await requireSeen(side, isWanted)
  const onlyThere = [...to.entries.values()].filter(
    ({ path, declared }) => declared !== undefined && !from.entries.has(pathIn(from, to, { path })),
  )
  const inSource = [...from.entries.values()].map((entry) => ({ ...entry, path: pathIn(to, from, entry) }))
  const known = [...inSource, ...onlyThere].filter(isOfProject)
  const unknown = names.find((name) => !known.some((entry) => fits(name, entry)))
  if (unknown === undefined) return known.filter(isWanted)
  const nearest = nearestWord(unknown.id, [
    ...known.map(({ id }) => id),
    ...listEnvVars(to.hub.entries).map(({ name }) => name),
  ])
  throw new CommandError('entry-unknown', `entry ${visible(unknown.id)} not found in ${from.environment}`, {
    hint:
      nearest === undefined
        ? `run ${plenum('list', from.environment)} to see the available entries`
        : `did you mean ${visible(nearest)}?`,
  })
}

function settingsOf(to: Side) {
  return { ...to, access: accessOf(to.hub, to.target), resolved: [] }
}

/** Plans only the creation of missing mounts, policies and roles. Updating existing ones is left to `plenum apply`. */
async function planSetUp(to: Side): Promise<Plan> {
  const plan = await compareWithVault(to, { ...settingsOf(to), overwrite: false, partial: true })
  const mount = plan.blocked.find(({ kind }) => kind === 'mount')
  if (mount !== undefined)
    throw new CommandError('promotion-unfinished', `${to.environment}: ${mount.address}: ${mount.text}`, {
      hint: mount.hint,
    })
  return { ...plan, changes: plan.changes.filter(({ action }) => action === 'create') }
}

/** Creates whichever approved objects are still missing. Vault would overwrite one that was created in the meantime. */
async function setUp(to: Side, approved: readonly Change[]): Promise<void> {
  const now = await planSetUp(to)
  const plan = { ...now, changes: now.changes.filter((one) => approved.some(({ address }) => address === one.address)) }
  const [first] = (await executePlan(to, plan, settingsOf(to))).notDone
  if (first !== undefined)
    throw new CommandError(
      'promotion-unfinished',
      `no entries were promoted, because ${first.address} could not be created: ${first.message}`,
      {
        hint: first.hint ?? 'run the command again',
      },
    )
}

/**
 * Plans all entries in dependency order: an entry that references another entry's value is planned after that entry.
 */
async function planEntries(
  entries: readonly Entry[],
  from: Side,
  to: Side,
  { ids = [], newest = false, overwrite = false }: PromoteOptions,
  choices: Pick<PromotionContext, 'shares' | 'answers'>,
): Promise<PlannedEntry[]> {
  const planned = new Map<string, PlannedEntry>()
  const revoked = [new RevokedValues(to), new RevokedValues(from)]
  const renames = pendingRenames(from, to)
  const context = { from, to, isNamed: ids.length > 0, newest, overwrite, revoked, planned, renames, ...choices }
  const waiting = new Map(entries.map((entry) => [entry.path, entry]))
  const waits = ({ path }: Entry): boolean =>
    [...(to.entries.get(path)?.declared?.fields.values() ?? [])].some(
      (one) => one.kind === 'vault' && waiting.has(one.path),
    )
  return withStep(to.observer, 'read both Vaults', async (onProgress) => {
    while (waiting.size > 0) {
      const ready = [...waiting.values()].filter((entry) => !waits(entry))
      await mapBounded(ready.length > 0 ? ready : [...waiting.values()], from.client.pace, async (entry) => {
        planned.set(entry.path, await planEntry(entry, context))
        waiting.delete(entry.path)
        onProgress(planned.size, entries.length)
      })
    }
    return [...planned.values()]
  })
}

/** The error codes that affect only one entry. Any other error would also make the remaining entries fail. */
const PER_ENTRY_ERRORS: readonly VaultError['code'][] = [
  'vault-denied',
  'vault-cas-mismatch',
  'vault-bad-request',
  'vault-too-large',
]

async function copyAll(
  work: readonly PlannedEntry[],
  from: string,
  to: Side,
): Promise<Pick<Promotion, 'verified' | 'failed' | 'left'>> {
  const verified: string[] = []
  const failed: Promotion['failed'][number][] = []
  const kv = authoredMount(to, to.client)
  let isDown = false
  await withStep(to.observer, 'promote', (onProgress) =>
    mapBounded(work, to.client.pace, async (one) => {
      if (isDown || to.signal.aborted) return
      const address = addressOfEntry(one.target)
      try {
        await copyEntry(kv, one, from, to)
        verified.push(address)
      } catch (error) {
        if (!(error instanceof VaultError || error instanceof CommandError)) throw error
        isDown ||= error instanceof VaultError ? !PER_ENTRY_ERRORS.includes(error.code) : error.code === 'lease-lost'
        failed.push(...describeFailure(error).problems.map((problem) => ({ address, ...problem })))
      }
      onProgress(verified.length + failed.length, work.length)
    }),
  )
  const done = new Set(verified)
  const paths = work.flatMap(({ target }) => (done.has(addressOfEntry(target)) ? target.path : []))
  if (!isDown) await warnOfWrittenExpiry(to.hub, paths, to)
  return { verified: verified.sort(), failed, left: work.length - verified.length - failed.length }
}
