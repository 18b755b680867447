/**
 * The steps that `plenum up` runs after Vault (embedded or external) has started. They apply plenum.yaml, issue
 * credentials, write Airflow's files and verify the entries.
 */
import { dirname } from 'node:path'
import { renderSettings, versionWarnings } from '../../airflow/index.ts'
import { rememberApplied } from '../../core/runtime/last-applied.ts'
import { externalHint, hasExternalLogin, readersOf, type ResolvedEntry, shortRoleName } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { requireRoles } from '../../core/admin/state.ts'
import { hasUnfinishedRestore, unfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import { airflowCredentialsDir, settingsFile } from '../../core/credentials/airflow-files.ts'
import { requireCurrentCheckout } from '../../core/reconcile/older-checkout.ts'
import { applyInTurn } from '../../core/reconcile/apply-in-turn.ts'
import { interrupted } from '../../core/apply/result.ts'
import type { Change, Plan } from '../../core/plan/index.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { writeReaderCredentials } from '../../core/credentials/issue-reader-files.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { withOneExpiryWarning } from '../../core/reconcile/expiry.ts'
import { isComplete, publishAfter } from '../../core/reconcile/publish.ts'
import { warnOfOutdatedJobs } from '../../core/schedule/outdated.ts'
import { warnOfExpiringCredentials } from '../../core/credentials/expiry-warnings.ts'
import { leftAloneOf, type UpReport } from '../../core/reconcile/up-report.ts'
import { withValuesAsWarnings } from '../../core/verify/index.ts'
import { verifyWithCredentials } from '../../core/reconcile/verify-roles.ts'
import { type OperationOptions, silent, warn } from '../../core/runtime/observer.ts'
import { type Approve, wantedOf } from '../../core/reconcile/plan-and-apply.ts'
import { storesLogin } from '../../core/runtime/stored-logins.ts'
import { noteWritten } from '../../core/runtime/written.ts'
import { planReads, publishIndexes } from '../publish/index.ts'
import { isMember } from './up-member.ts'
import { previewCredentials } from '../../core/credentials/credentials.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { withdrawVariables, writeContainerEnvs } from '../../core/runtime/refresh-env.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

export interface ReadyOptions extends OperationOptions {
  readonly resolved: readonly ResolvedEntry[]
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly overwrite: boolean
  readonly atOnce?: boolean | undefined
  /** On a shared store, reports undeclared entries and fields instead of deleting them. Default false. */
  readonly keepsEntries?: boolean | undefined
  /** Omits the version warnings, which are the same on every start. Default false. */
  readonly skipsAdvice?: boolean | undefined
  /**
   * Skips publishing the index of which DAGs use which entries. Building that index requires reading all DAG code.
   * Default false.
   */
  readonly skipsIndex?: boolean | undefined
  /** Runs once plenum.yaml is applied. If it throws, this machine gets no credentials and no links. */
  readonly beforeConnecting?: ((client: VaultClient) => Promise<void>) | undefined
  readonly approve: Approve
}

type PlanningOptions = Omit<ReadyOptions, 'approve'>

export interface PreparationPreview {
  readonly plan: Plan
  /** The short names of the roles that would get a new secret ID. */
  readonly issued: readonly string[]
}

/** Returns what `prepareHub` would change in Vault, without changing anything. */
export async function previewPreparation(open: OpenHub, options: PlanningOptions): Promise<PreparationPreview> {
  const { endpoint, client, signal } = options
  const session = { ...open, endpoint, client, signal, observer: options.observer, mount: open.hub.vault.mount }
  if (await isMember(session))
    throw new CommandError('entry-denied', `a dry run of ${plenum('up')} requires the \`operator\` role`, {
      hint: `run \`${commandLine('plan', open.environment)} --project NAME\` to see which entries would change`,
    })
  const { hub, access, plan } = await planPreparation(open, options)
  requireCurrentCheckout(plan)
  requireRoles(hub, plan)
  return { plan, issued: await previewCredentials({ client, hub, access, endpoint, now: Date.now(), signal }, plan) }
}

async function planPreparation(open: OpenHub, options: PlanningOptions) {
  const { client, overwrite, atOnce, signal } = options
  const observer = withOneExpiryWarning(options.observer)
  const { hub, access, resolved } = await wantedOf(open, { resolved: options.resolved, client, observer, signal })
  const reads = planReads()
  const whole = await compareWithVault(hub, {
    access,
    resolved,
    client,
    overwrite,
    atOnce,
    observer,
    signal,
    endpoint: options.endpoint,
    keepsFields: options.keepsEntries,
    onRead: reads.keep,
  })
  const kept = new Set(
    options.keepsEntries === true ? whole.changes.filter(deletesEntry).map(({ address }) => address) : [],
  )
  const plan = {
    ...whole,
    changes: whole.changes.filter(({ action, address }) => action !== 'delete' || !kept.has(address)),
  }
  return { hub, access, resolved, observer, reads, kept, plan }
}

/** Runs the steps of `plenum up` on a running Vault. Returns `undefined` if the plan was not approved. */
export async function prepareHub(open: OpenHub, options: ReadyOptions): Promise<UpReport | undefined> {
  const { endpoint, client, signal, approve } = options
  const session = { ...open, endpoint, client, observer: options.observer, signal }
  const result = await applyInTurn(session, {
    plan: () => planPreparation(open, options),
    // A Vault on this machine belongs to the current user, so `up` changes it without asking for confirmation.
    approve: async (plan) => endpoint.kind !== 'remote' || approve(plan, endpoint),
    async publish({ hub, plan, kept, observer }, apply) {
      await noteWritten(hub.hub, client, observer)
      if (signal.aborted) throw interrupted(apply)
      await publishAfter(hub.hub, plan, apply, {
        client,
        endpoint,
        environment: hub.environment,
        target: hub.target,
        observer,
        signal,
        isApplied: kept.size === 0,
      })
    },
  })
  const { hub, access, observer, reads, kept, plan, applied: apply } = result
  if (apply === undefined) return undefined
  warnOfOutdatedJobs(hub, endpoint, observer)
  requireRoles(hub, plan)
  await options.beforeConnecting?.(client)

  const { credentials, settings } = await writeReaderCredentials(hub, access, { endpoint, client, signal })
  if (isComplete(plan, apply, signal)) rememberApplied(open, plan.keepsUndeclared === true)
  withdrawVariables(hub, plan.keepsUndeclared ? silent : observer)
  const undelivered = await writeContainerEnvs(hub, client, signal)
  const skipped = options.skipsAdvice === true ? versionWarnings(hub.hub.airflow.version, hub.hub.airflow.provider) : []
  for (const warning of settings.warnings) if (!skipped.includes(warning)) warn(observer, warning)
  await warnOfExpiringCredentials(hub, access, endpoint.storeId, observer)
  const verify = withValuesAsWarnings(
    await verifyWithCredentials(hub, { access, endpoint, inDoubt: [], observer, signal }),
  )
  if (options.skipsIndex !== true && isComplete(plan, apply, signal))
    await publishIndexes({ ...hub, endpoint, client, observer, signal, mount: hub.hub.vault.mount }, undefined, {
      ...reads,
      plan,
    })
  const { message, hint } = unfinishedRestore()
  const data =
    endpoint.kind === 'remote' ? undefined : endpoint.kind === 'embedded' ? hub.run.home : findServiceStore(hub)?.data
  const to = airflowCredentialsDir(hub)
  const from = shown(dirname(hub.run.credentials(hub.environment, 'airflow').folder))
  const elsewhere = readersOf(access).filter((role) => role.login === undefined && !storesLogin(hub, role))

  return {
    hub: hub.hub.name,
    environment: hub.environment,
    vault: {
      kind: endpoint.kind,
      address: endpoint.address,
      containers: endpoint.containers?.address,
      data: data && shown(data),
    },
    ...(hub.served && { compose: { environment: hub.served.environment } }),
    apply,
    leftAlone: [
      ...leftAloneOf(plan, { missingHint: externalHint(hub.hub, hub.environment) }),
      ...[...kept].map((address) => ({ address, ...keptEntry() })),
      ...undelivered.map((one) => ({ address: `container:${one.service}`, message: one.text, hint: undefined })),
      ...(hasUnfinishedRestore(hub) ? [{ address: 'restore', message, hint }] : []),
    ],
    missing: plan.missing.filter((address) => plan.restoreHints?.[address] === undefined),
    credentials,
    verify,
    airflow: {
      file: shown(hub.run.airflowEnv(hub.environment)),
      lines: renderSettings(settings, 'env')
        .split('\n')
        .filter((line) => line !== '' && !line.startsWith('#')),
      example: verify.lookups.find(({ kind, outcome }) => kind === 'connection' && outcome.kind === 'resolved')?.id,
      copy: to === undefined ? undefined : { from, to },
      policy: access.roles.find(hasExternalLogin)?.name,
      ...(elsewhere.length > 0 && { elsewhere: elsewhere.map(shortRoleName) }),
    },
    teams: hub.hub.teams && {
      state: hub.hub.teams,
      settings: readersOf(access)
        .filter((role) => !elsewhere.includes(role))
        .map((role) => ({ role: shortRoleName(role), file: shown(settingsFile(hub, role)) })),
    },
  }
}

/** Like `prepareHub`, for a Vault on this machine, which needs no approval. */
export async function prepareOwnHub(open: OpenHub, options: PlanningOptions): Promise<UpReport> {
  const report = await prepareHub(open, { ...options, approve: async () => true })
  if (report === undefined) throw new Error('an auto-approved plan was unexpectedly rejected')
  return report
}

const keptEntry = () => ({
  message: 'is no longer declared, but is still in Vault',
  hint: `run ${plenum('apply')} to delete it`,
})

function deletesEntry({ action, kind, place }: Change): boolean {
  return action === 'delete' && ['connection', 'variable', 'secret'].includes(kind) && place?.kind !== 'surplus'
}
