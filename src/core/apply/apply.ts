/**
 * Executes a plan's writes and deletions in Vault. This is the only module that writes in bulk.
 *
 * The work runs in stages: mount and auth method, policies, roles, moves, entries, copies, then deletions. Within a
 * stage, a limited number of changes run in parallel. If a change fails, the changes that depend on it are skipped and
 * all others continue. An interruption waits for the changes in progress, so each change is either finished or not
 * started.
 */
import { type ConcurrencyLimit, mapBounded } from '../../base/concurrency/index.ts'
import { type Hub, type HubAccess, isPipelineRole, type ResolvedEntry, parseRoleLocation } from '../../hub/index.ts'
import { type Address, addressOf, type Change, idOf, type Plan, type ResourceKind } from '../plan/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { kvMount, type Recording } from '../../vault/kv2-mount.ts'
import { relocate } from '../store/index.ts'
import { deleteObject } from './delete.ts'
import { Gate } from './gate.ts'
import { entryFoldersOf } from './locate.ts'
import { type Answers, askForAnswers, NO_QUESTIONS, type PromptOptions } from './prompts.ts'
import { type ApplyReport, type ChangeResult, failed, type Outcome } from './report.ts'
import { inWaves, type Sources, sourcesOf } from './waves.ts'
import { type EntryWriter, markEntry, writeEntry } from './write-entry.ts'
import { notDeclared, writeSettings } from './write-settings.ts'

export interface ApplyOptions extends PromptOptions {
  readonly client: VaultClient
  readonly hub: Hub
  readonly access: HubAccess
  /** The hub's resolved entries. They must come from the same hub as the plan. */
  readonly resolved: readonly ResolvedEntry[]
  /**
   * Identifies who runs the apply, so that each change can be recorded with its author. By default, changes are not
   * recorded.
   */
  readonly recording?: Recording
  /** The maximum number of concurrent changes. */
  readonly concurrency: ConcurrencyLimit
  /** A cryptographically secure source of random bytes, for `generate`. */
  readonly random: (bytes: number) => Buffer
  /** Called once the KV mount exists, before any other change. If it rejects, so does the apply. */
  readonly onMountReady?: (() => Promise<void>) | undefined
  readonly onResult?: ((result: ChangeResult) => void) | undefined
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  /** After an abort, no new changes are started. Changes in progress are finished. */
  readonly signal?: AbortSignal | undefined
  /** Ignored: the client itself waits for a new mount to become ready. */
  readonly sleep?: ((ms: number) => Promise<void>) | undefined
}

/** Executes the plan. A failed change never rejects the promise: the report contains the outcome of each change. */
export async function applyPlan(plan: Plan, options: ApplyOptions): Promise<ApplyReport> {
  const { concurrency, onResult, onProgress, signal } = options
  const resolved = new Map(options.resolved.map((one) => [addressOf(one.entry.kind, one.entry.id), one]))
  const sources = sourcesOf(plan.changes, resolved)
  const results = new Map<Change, ChangeResult>()
  const gate = new Gate({ access: options.access, hub: options.hub, sources, plan, signal })
  const answers = await askForAnswers(plan.changes, resolved, options, signal)
  const execute = executor(options, resolved, answers)
  const run = async (stage: readonly Change[]): Promise<void> => {
    await mapBounded(stage, concurrency, async (change) => {
      const closed = gate.reasonToSkip(change)
      const outcome: Outcome = closed === undefined ? await execute(change) : { status: 'skipped', reason: closed }
      gate.note(change, outcome)
      const result = { kind: change.kind, address: change.address, action: change.action, ...outcome }
      results.set(change, result)
      onResult?.(result)
      onProgress?.(results.size, plan.changes.length)
    })
  }
  await run(plan.changes.filter(({ kind, action }) => kind === 'mount' && action !== 'delete'))
  const isMounted = [...results.values()].every(({ status }) => status === 'applied')
  if (isMounted && plan.blocked.every(({ kind }) => kind !== 'mount')) await options.onMountReady?.()
  for (const stage of stagesOf(options.hub, plan.changes, sources)) await run(stage)
  return { results: plan.changes.map((change) => results.get(change)).filter((result) => result !== undefined) }
}

const FIRST_STAGES: readonly (readonly ResourceKind[])[] = [['auth'], ['policy'], ['role']]
const ENTRIES: readonly ResourceKind[] = ['connection', 'variable', 'secret']
/**
 * Roles are deleted before policies. Plenum recognizes its roles by their policies, so it could not recognize a role
 * whose policies were already gone.
 */
const LAST_STAGES: readonly (readonly ResourceKind[])[] = [ENTRIES, ['role'], ['policy']]

function stagesOf(hub: Hub, changes: readonly Change[], sources: Sources): Change[][] {
  const writes = changes.filter(({ action }) => action !== 'delete')
  // When a pipeline is removed, delete its roles before updating the `operator` policy. The updated policy no longer
  // allows deleting those roles.
  const isEarly = ({ action, kind, address }: Change): boolean =>
    action === 'delete' && kind === 'role' && isPipelineRole(hub, parseRoleLocation(idOf(address)).name)
  const deletions = changes.filter((change) => change.action === 'delete' && !isEarly(change))
  const of = (all: readonly Change[], kinds: readonly ResourceKind[]): Change[] =>
    all.filter(({ kind }) => kinds.includes(kind))
  const at = (kind: 'move' | 'copy' | undefined): Change[] => writes.filter(({ place }) => place?.kind === kind)
  return [
    changes.filter(isEarly),
    ...FIRST_STAGES.map((kinds) => of(writes, kinds)),
    at('move'),
    ...inWaves(of(at(undefined), ENTRIES), sources),
    at('copy'),
    ...LAST_STAGES.map((kinds) => of(deletions, kinds)),
  ]
}

function executor(
  options: ApplyOptions,
  resolved: ReadonlyMap<Address, ResolvedEntry>,
  answers: ReadonlyMap<Address, Answers>,
): (change: Change) => Promise<Outcome> {
  const { client, hub, random, recording } = options
  const kv = kvMount(client, hub.vault.mount, recording)
  const entries: EntryWriter = { kv, client, hub, mount: hub.vault.mount, places: entryFoldersOf(hub), random }
  /**
   * The version that each moved entry has at its new path. If the plan also changes the entry's fields, that write uses
   * this version for check-and-set.
   */
  const moved = new Map<Address, number>()
  return async (planned) => {
    if (planned.action === 'delete') return deleteObject(planned, { client, hub, kv })
    const { kind, address, place, cas } = planned
    if (place?.kind === 'move' || place?.kind === 'copy') {
      // A move always transfers the version history. With `teams: moving`, so does a copy to the owning team's folder.
      // `first` is the path of that copy. An undeclared entry has no `copies` list, and is copied only to that folder.
      const [first = place.path] = resolved.get(address)?.entry.copies ?? []
      const withHistory = place.kind === 'move' || (hub.teams === 'moving' && place.path === first)
      try {
        const { version, loss } = await relocate(kv, { ...place, hub: hub.name, cas, withHistory })
        if (place.kind === 'move') moved.set(address, version)
        return { status: 'applied', version, ...(loss === undefined ? {} : { loss }) }
      } catch (error) {
        return failed(error)
      }
    }
    const change = { ...planned, cas: moved.get(address) ?? cas }
    if (kind === 'mount' || kind === 'auth' || kind === 'policy' || kind === 'role')
      return writeSettings(kind, change, options)
    const one = resolved.get(change.address)
    if (one === undefined) return failed(notDeclared(change.address))
    if (change.action === 'mark') return markEntry(change, one, entries)
    return writeEntry(change, one, answers.get(change.address) ?? NO_QUESTIONS, entries)
  }
}
