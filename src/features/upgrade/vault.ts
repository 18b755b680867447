/**
 * Rewrites the policies, roles, catalogs and indexes that an earlier release left in an environment's Vault. It writes
 * no entry.
 *
 * Invariant: the revision is recorded last, so an interrupted run is planned again.
 */
import { existsSync } from 'node:fs'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { askAdministrator } from '../../core/admin/state.ts'
import { capabilitiesOn } from '../../core/apply/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { changePublished } from '../../core/health/published.ts'
import { withLease } from '../../core/lease/lease.ts'
import type { Plan } from '../../core/plan/index.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { executePlan } from '../../core/reconcile/execute-plan.ts'
import { checkCheckout, requireCurrentCheckout } from '../../core/reconcile/older-checkout.ts'
import { isPrivateStore } from '../../core/reconcile/private-store.ts'
import { publishHub } from '../../core/reconcile/publish.ts'
import { changeRecord } from '../../core/records/vault-record.ts'
import { withBackend } from '../../core/runtime/backend-choice.ts'
import { recordEnvironment } from '../../core/runtime/check-environment.ts'
import { ENVIRONMENT_RECORD, needsUpgrade, REVISION } from '../../core/runtime/environment-record.ts'
import { silent } from '../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../core/runtime/old-wiring.ts'
import { type OpenHub, openHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { withOwnStoreWrites } from '../../core/runtime/own-store.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { declarationsDigest } from '../../core/schedule/declarations.ts'
import { environmentPath } from '../../hub/access/record-rules.ts'
import { accessOf, isConfined } from '../../hub/index.ts'
import { planAdminSetup } from '../admin/index.ts'
import { projectOf } from '../adopt/index.ts'
import { publishIndexes } from '../publish/index.ts'
import { upgradeBackend } from './backend.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'
import { publishLists } from '../../core/apply/env-var-lists.ts'

export async function upgradeVault(context: UpgradeContext): Promise<UpgradeStep | undefined> {
  const found = openHub(context.options, silent, 'unchecked')
  requireCurrentWiring(found)
  // The roles depend on the backend, which an earlier step is about to set.
  const setsBackend = (await upgradeBackend(context)) !== undefined
  const upgraded = (hub: OpenHub): OpenHub => (setsBackend ? withOwnStoreWrites(withBackend(hub, 'plenum')) : hub)
  const open = upgraded(found)
  const planned = await inVault(open, context, { readOnly: true }, async (session) =>
    (await isBehind(session)) ? planAccess(session) : undefined,
  )
  if (planned === undefined) return undefined
  if (isConfined(open.target)) await requireAdministratorsPart(open, context)
  return {
    changes: [
      ...linesOf(planned),
      `update the catalogs, the index${isConfined(open.target) ? '' : " and people's policies"} in Vault`,
    ],
    async run() {
      // An earlier step may have admitted a service account, in plenum.yaml and in Vault.
      const edited = upgraded(openHub(context.options, silent, 'unchecked'))
      await inVault(edited, context, { readOnly: false }, (session) => rewrite(session, planned))
      return [...nextSteps(open), ...stepsForConfig(open)]
    },
  }
}

const linesOf = ({ changes }: Plan): string[] =>
  changes.map(({ action, address }) => `${action} ${address.replace(':', ' ')}`)

export function inVault<T>(
  hub: OpenHub,
  { observer, signal }: UpgradeContext,
  { readOnly }: { readonly readOnly: boolean },
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const { mount } = hub.hub.vault
  return withVault({
    hub,
    observer,
    signal,
    readOnly,
    work: (endpoint, client) => work({ ...hub, endpoint, client, observer, signal, mount }),
  })
}

async function isBehind(session: Session): Promise<boolean> {
  const { hub, client, signal } = session
  if ((await needsUpgrade(session)) === false) return false
  const path = `${hub.vault.mount}/data/${environmentPath(hub)}`
  if ((await capabilitiesOn(client, [path], signal))(path, 'update') !== false) return true
  throw new CommandError('entry-denied', `this token may not upgrade environment ${session.environment}`, {
    hint: `log in with the \`operator\` role, or with an administrator's token if that role is refused too`,
  })
}

function accessOnly(session: Session) {
  return { ...session, access: accessOf(session.hub, session.target), resolved: [] }
}

async function planAccess(session: Session): Promise<Plan> {
  const how = { ...accessOnly(session), observer: silent, overwrite: false, partial: true }
  const plan = await compareWithVault(session, how)
  // The catalogs come from this checkout even if no policy changes.
  if (!(await isPrivateStore(session)))
    requireCurrentCheckout({ ...plan, ...(await checkCheckout(session, plan, { ...how, isPrivate: false })) })
  const obstacles = [...(isConfined(session.target) ? [] : plan.blocked), ...plan.drifted]
  if (obstacles.length === 0) return plan
  throw new CommandError('plan-blocked', `cannot update ${obstacles.map(({ address }) => address).join(', ')}`, {
    hint: `run ${plenum('plan')} to see why`,
  })
}

export async function requireAdministratorsPart(open: OpenHub, { signal }: UpgradeContext): Promise<void> {
  const { changes } = await planAdminSetup(reopenHub(open, 'by-project'), { observer: silent, signal })
  if (changes.length > 0)
    throw new CommandError('administrator-needed', "Vault's administrator must first update the hub's policies", {
      hint: `${askAdministrator()}, and upgrade after they have run`,
    })
}

/** Writes the policies, roles, catalogs and indexes. The caller has the lease. @throws {CommandError | VaultError} */
export async function rewriteAccess(session: Session, given?: Plan): Promise<void> {
  const plan = given ?? (await planAccess(session))
  const [failed] = (await executePlan(session, plan, accessOnly(session))).notDone
  session.signal.throwIfAborted()
  if (failed !== undefined)
    throw new CommandError('upgrade-unfinished', `cannot write ${failed.address}: ${failed.message}`, {
      hint: failed.hint,
    })
  await recordEnvironment(session)
  await publishHub(session.hub, session)
  await publishIndexes(session)
}

function rewrite(session: Session, approved: Plan): Promise<void> {
  return withLease(session, {}, async () => {
    const plan = await planAccess(session)
    if (linesOf(plan).some((line) => !linesOf(approved).includes(line)))
      throw new CommandError('upgrade-unfinished', 'the policies in Vault changed after the plan was shown')
    await rewriteAccess(session, plan)
    await publishLists(session, { scope: () => false, isPending: false })
    // A removed key is no longer among the maintenance service's pinned settings.
    const maintenance = declarationsDigest(session)
    await changePublished(session, async (stored) =>
      [undefined, maintenance].includes(stored.maintenance) ? undefined : { maintenance },
    )
    await changeRecord(ENVIRONMENT_RECORD, session, (owner) => ({ ...owner, revision: REVISION }))
  })
}

function nextSteps({ run, environment, target }: OpenHub): string[] {
  if (target.kind !== 'remote' || existsSync(run.airflowEnv(environment)))
    return [`Run \`${commandLine('up')}\` to update Airflow's files on this machine, and restart Airflow.`]
  return [`Give Airflow its new files (docs/operate/upgrade.md#restart-airflow), and run ${plenum('status')}.`]
}

/** Earlier releases wrote the provider's class into airflow.cfg, which Plenum's generated settings do not change. */
function stepsForConfig(open: OpenHub): string[] {
  const { kind, files } = projectOf(open).deployment
  if (kind !== 'cfg' || (open.hub.airflow.backend ?? 'plenum') !== 'plenum') return []
  return [
    `${files[0]} still has the provider's backend. Start Airflow with ${plenum('run')}, which overrides it, or use the wheel (docs/reference/secrets-backend.md).`,
  ]
}
