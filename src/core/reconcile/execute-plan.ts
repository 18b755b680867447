/** Executes a plan and summarizes the result as plain data that can be displayed or sent to another process. */
import { randomBytes } from 'node:crypto'
import { applyPlan, type ChangeResult, unlessDenied } from '../apply/index.ts'
import { type HubAccess, type ResolvedEntry, withoutCopiesAt } from '../../hub/index.ts'
import { addressOf, type Plan } from '../plan/index.ts'
import { recordDeleted, recordLeftBehind, RevokedValues } from '../replaced/index.ts'
import { disableLockoutCommand, type VaultClient } from '../../vault/index.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { authoredMount, recordingOf } from '../runtime/author.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type OperationOptions, warn, withStep } from '../runtime/observer.ts'
import type { NotDone, ApplyResult } from '../apply/result.ts'
import { recoverValues } from './recover.ts'
import { warnOfValue } from './value-warnings.ts'
import { type Connected, recordEnvironment } from '../runtime/check-environment.ts'
import { withdrawAnyId } from '../apply/any-id.ts'
import { deletedPath } from '../apply/delete.ts'
import { fieldsAfter } from './hold-back.ts'
import { recordCommits } from './applied-commits.ts'
import { requireCurrentCheckout } from './older-checkout.ts'

export interface ExecuteOptions extends OperationOptions {
  readonly access: HubAccess
  readonly resolved: readonly ResolvedEntry[]
  readonly client: VaultClient
}

export async function executePlan(
  hub: OpenHub,
  plan: Plan,
  options: ExecuteOptions & Pick<Connected, 'endpoint'>,
): Promise<ApplyResult> {
  const { access, resolved, endpoint, client, observer, signal } = options
  requireCurrentCheckout(plan)
  const started = performance.now()
  return withStep(observer, 'apply', async (onProgress) => {
    await withdrawAnyId(hub.hub, { ...options, target: hub.target })
    await recordLostHistories(hub, plan, options)
    const revoked = new RevokedValues({ hub: hub.hub, client })
    // A recovery undeletes a version only to read the fields that were not revoked.
    const unchecked = authoredMount(hub, client, { revocations: undefined })
    const { results } = await applyPlan(plan, {
      client,
      hub: hub.hub,
      access: withoutCopiesAt(hub.hub, access, plan.occupied),
      resolved,
      recording: recordingOf(hub, client),
      async onMountReady() {
        await recordEnvironment({ ...hub, endpoint, client, observer })
        // Recorded first, so that an older checkout cannot undo an interrupted apply either.
        await unlessDenied(() => recordCommits({ hub: hub.hub, client }, plan.commits ?? []))
      },
      concurrency: client.pace,
      random: randomBytes,
      recover: (entry, recovery) => recoverValues(unchecked, revoked, entry, recovery),
      prompt: observer.person?.askSecret,
      onSuspectValue: (entry, problem) => warnOfValue(observer, entry, problem),
      onProgress,
      signal,
    })
    await logRenames(hub, plan, results, options)
    for (const { loss } of results) if (loss !== undefined) warn(observer, loss, undefined, 'entry-history-lost')
    for (const { lockoutStaysOn: why } of results)
      if (why !== undefined)
        warn(
          observer,
          `user lockout is still enabled for auth/${access.authMount}, so logins with a retired secret ID can lock the role: ${why}`,
          `ask a Vault administrator to run \`${disableLockoutCommand(access.authMount)}\``,
          'credentials-lockout-on',
        )
    return summarizeResults(results, performance.now() - started, signal.aborted)
  })
}

/**
 * Saves digests of the earlier secret values of each entry that is about to move or be deleted. Its version
 * history stays behind, so Plenum needs the digests to notice when a later write restores an old secret.
 *
 * A permission error is ignored. A pipeline may not write the digests, and a move warns in any case.
 */
async function recordLostHistories({ hub }: OpenHub, { changes }: Plan, options: ExecuteOptions): Promise<void> {
  const { resolved, client, signal } = options
  const moves = new Map(
    changes.flatMap(({ action, address, place }) =>
      action === 'update' && place?.kind === 'move' && place.version > 1 ? [[address, place] as const] : [],
    ),
  )
  const entries = resolved.flatMap(({ entry }) => {
    const move = moves.get(addressOf(entry.kind, entry.id))
    return move === undefined ? [] : { ...entry, path: move.from, version: move.version - 1 }
  })
  await unlessDenied(() => recordLeftBehind({ hub, client, signal }, entries))
  const undeclared = new Set(
    changes.flatMap(({ action, address, place }) => (action === 'delete' && place?.kind !== 'surplus' ? address : [])),
  )
  const deleted = changes.flatMap((change) => {
    const { action, kind, address, cas: version } = change
    const isEntry = kind === 'connection' || kind === 'variable' || kind === 'secret'
    return action === 'delete' && isEntry && undeclared.has(address) && version > 1
      ? { kind, address, version, path: deletedPath(hub, change) }
      : []
  })
  if (deleted.length === 0) return
  const isNew = new Set(changes.flatMap(({ action, address, place }) => (action === 'create' && !place ? address : [])))
  const created = resolved
    .filter(({ entry }) => isNew.has(addressOf(entry.kind, entry.id)))
    .map((one) => ({ entry: one.entry, fields: fieldsAfter(one, undefined) }))
  await unlessDenied(() => recordDeleted({ hub, client, signal }, deleted, created))
}

/** A backup has a renamed entry under its former ID, where a restore must repeat a later revocation or removal. */
async function logRenames(open: OpenHub, { changes }: Plan, results: readonly ChangeResult[], options: ExecuteOptions) {
  const renames = changes.flatMap(({ kind, address, place }, at) =>
    place?.kind === 'move' && place.formerId !== undefined && results[at]?.status === 'applied'
      ? ({ kind: 'renamed-entry', name: addressOf(kind, place.formerId), to: address } as const)
      : [],
  )
  if (renames.length > 0) await (await import('../backups/log-revocation.ts')).logRevocation(open, options, ...renames)
}

/** Pure. */
export function summarizeResults(
  results: readonly ChangeResult[],
  milliseconds: number,
  interrupted: boolean,
): ApplyResult {
  const notDone = results.flatMap((result): NotDone[] => {
    const { action, address, status } = result
    if (status === 'applied' || (status === 'skipped' && interrupted)) return []
    return [{ action, address, status, ...describeResult(result) }]
  })
  const done = results
    .filter(({ status }) => status === 'applied')
    .map(({ action, address, loss }) => ({ action, address, ...(loss === undefined ? {} : { loss }) }))
  return { done, notDone, left: results.length - done.length - notDone.length, milliseconds: Math.round(milliseconds) }
}

function describeResult({ reason, error, status }: ChangeResult): Pick<NotDone, 'message' | 'hint'> {
  if (error === undefined) return { message: reason ?? status, hint: undefined }
  const [problem] = describeFailure(error).problems
  return { message: reason ?? problem?.message ?? error.message, hint: problem?.hint }
}
