/**
 * Makes a new entry or environment variable readable in a local Vault. That Vault may be running already, or Docker may
 * start it, so no later `plenum up` would create the roles and credential files.
 */
import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { CommandError, describeFailure, ProblemsError } from '../../base/findings/failure.ts'
import { writeReaderCredentials } from '../../core/credentials/issue-reader-files.ts'
import type { Session } from '../../core/entries/find.ts'
import { type EntryChanged, isOwnStore } from '../../core/entries/review.ts'
import type { Change } from '../../core/plan/index.ts'
import { applyInTurn } from '../../core/reconcile/apply-in-turn.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { resolveIncluded } from '../../core/reconcile/left-out.ts'
import { wantedOf } from '../../core/reconcile/plan-and-apply.ts'
import { outdateApplied } from '../../core/runtime/last-applied.ts'
import { reopenHub } from '../../core/runtime/open-hub.ts'
import { keepOnDemand } from '../../core/runtime/embedded/on-demand.ts'
import { withdrawVariables, writeContainerEnvs } from '../../core/runtime/refresh-env.ts'
import { accessOf, HubReferenceError, namePrefix } from '../../hub/index.ts'
import { VaultError } from '../../vault/index.ts'
import { roleFiles } from '../../core/runtime/role-files.ts'
import { hasServiceSettings } from '../../core/credentials/service-settings.ts'
import { KINDS } from '../../core/entries/entry.ts'
import { silent, warn } from '../../core/runtime/observer.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { capabilitiesOn } from '../../core/apply/index.ts'
import { editsFiles } from '../../core/runtime/visitor.ts'

/**
 * Applies the roles and policies, but no entry. Writes the credential files, unless that would let a clone's Airflow
 * start without its other values. `session` has the hub from before the entry was added.
 */
export async function served(session: Session, changed: EntryChanged): Promise<EntryChanged> {
  if (changed.status !== 'saved' || !(await mayServe(session))) return changed
  return { ...changed, unfinished: [...changed.unfinished, ...(await serveAdded(session))] }
}

/** Whether the session may change a local Vault's policies and this checkout's credential files. */
export async function mayServe(session: Session): Promise<boolean> {
  const { hub, endpoint, client, signal, visitor } = session
  if (visitor === undefined) return isOwnStore(session)
  if (!editsFiles(session) || endpoint.kind === 'remote') return false
  const path = `sys/policies/acl/${namePrefix(hub)}airflow`
  return (await capabilitiesOn(client, [path], signal))(path, 'update') === true
}

/** Returns what could not be done. */
export async function serveAdded(session: Session): Promise<string[]> {
  const finish = `run ${plenum('up', session.environment)} to finish`
  try {
    return (await grantAccess(session)).map((address) => `${address} was not applied: ${finish}`)
  } catch (error) {
    if (![CommandError, ProblemsError, HubReferenceError, VaultError].some((type) => error instanceof type)) throw error
    return describeFailure(error).problems.map(({ message }) => `${message}: ${finish}`)
  }
}

async function grantAccess(session: Session): Promise<string[]> {
  const { client, observer, signal, target } = session
  keepOnDemand(session)
  const current = reopenHub(session, 'unchecked')
  outdateApplied(current)
  // Unlisting a variable may write no value, and only a write updates the services' env files.
  withdrawVariables(current, silent)
  await writeContainerEnvs(current, client, signal)
  const [before, after] = [accessOf(session.hub, target), accessOf(current.hub, target)]
  const hasFiles = after.roles
    .flatMap((role) => roleFiles(current, role, undefined) ?? [])
    .every(({ secretId }) => existsSync(secretId))
  const isWaiting = target.kind === 'service' && !hasServiceSettings(current)
  if (hasFiles && !isWaiting && isDeepStrictEqual(before.policies, after.policies)) {
    // A project's folder lists its service secrets.
    await writeReaderCredentials(current, after, session)
    return []
  }
  const open = isWaiting ? reopenHub(session, 'by-project') : current
  const { hub, access, applied, isUnfilled } = await applyInTurn(
    { ...session, ...open },
    {
      async plan() {
        const wanted = await wantedOf(open, {
          resolved: isWaiting ? resolveIncluded(open) : [],
          client,
          observer,
          signal,
        })
        const whole = await compareWithVault(wanted.hub, {
          ...wanted,
          endpoint: session.endpoint,
          overwrite: false,
          partial: !isWaiting,
        })
        const changes = whole.changes.filter((one) => one.action !== 'delete' && !isOfEntry(one))
        return {
          ...wanted,
          plan: { ...whole, changes },
          isUnfilled:
            whole.missing.length > 0 || whole.changes.some((one) => one.action === 'create' && isOfEntry(one)),
        }
      },
      approve: async () => true,
      publish: async () => undefined,
    },
  )
  if (isWaiting && isUnfilled)
    warn(
      observer,
      'Airflow cannot start yet, because other entries have no value on this machine',
      `run ${plenum('up', hub.environment)}`,
    )
  else await writeReaderCredentials(hub, access, session)
  return applied?.notDone.map(({ address }) => address) ?? []
}

function isOfEntry(change: Change): boolean {
  return KINDS.some((kind) => kind === change.kind)
}
