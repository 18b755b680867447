/**
 * `plenum adopt`: plans the changes, asks for confirmation once, imports the values into Vault, and then edits the
 * files.
 *
 * Invariant: two steps finish before any file changes. First, every entry is read back the way Airflow or its service
 * will read it. Second, the data for `--undo` is stored in Vault.
 *
 * A first adoption has two endings. It finishes, or it stops before its edits or reverts them.
 *
 * The project's containers and code run only with the user's consent, and never in a dry run. With `--kubectl`, a dry
 * run reads from a release's pods.
 */
import { usesLocalVault } from '../../core/runtime/with-vault.ts'
import { requireUnix } from '../../base/system/platform.ts'
import { NotEditable } from '../../hub/index.ts'
import { isWritingUndecided } from '../../hub/rules/airflow-writes.ts'
import type { Plan } from '../../core/plan/index.ts'
import { commandLine } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { importEntries } from '../import/index.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { requireOwnRoles } from './project/chart-release.ts'
import { requireOwnPolicies } from './in-place/declare-entries.ts'
import { requireReleaseUnchanged } from './trial/compare-release.ts'
import { whereToRun } from './project/elsewhere.ts'
import { activeAirflow } from './trial/load-dags.ts'
import { locateAirflow, projectFolder } from './project/locate.ts'
import { planAdoption, type Planned, type PlanOptions } from './plan/plan.ts'
import { requireAdoptionAccess } from './write/write-files.ts'
import { withRecordedExceptions } from './plan/record-choices.ts'
import { requireRemovable } from './plan/old-values.ts'
import { requirePodsServed } from './trial/pods-served.ts'
import { removeRows } from './write/remove-rows.ts'
import { planRows } from './plan/rows.ts'
import { warnOfWriters } from './model/row-users.ts'
import { rowUsesOf } from '../doctor/index.ts'
import type { RowsOutcome } from './model/old-rows.ts'
import { saveProbeConsent } from './wiring/record-location.ts'
import { type AdoptionVerification, loadBefore, verifyAdoption } from './trial/verify.ts'
import { type Survey, surveyProject } from './survey/survey.ts'
import { type Verdict, verdictOf, stopsAt } from './summary/verdict.ts'
import type { SecretCount } from './model/secret-count.ts'
import { NotWirable, type Step } from './model/step.ts'
import { observeBefore } from './trial/observe.ts'
import { secretsKept, secretsLeft } from './summary/secrets-left.ts'
import type { Proposal, ConfirmationOptions } from './project/proposal.ts'
import { proposalOf, findingsOf, servicesOf } from './summary/propose.ts'
import { writeOrRevert } from './write-or-revert.ts'

export interface AdoptOptions extends PlanOptions, ConfirmationOptions {
  /** The Python interpreter used to load the DAGs. Must have Airflow installed. */
  readonly airflow?: string | undefined
  /** Whether the user confirmed in advance. A run that changes nothing does not call `approve`. */
  readonly yes?: boolean | undefined
  /** False if `approve` does not ask about the proposal, so that it gives no consent to ask Airflow. Default true. */
  readonly givesConsent?: boolean | undefined
  /** Called before a release is first connected, if it could have `airflow_writes`. Returns whether to set that. */
  readonly offerWrites?: (() => Promise<boolean>) | undefined
}

/** The result of `plenum adopt`. A dry run predicts the outcome of a real run, but skips verification. */
export interface Adoption extends Proposal, Verdict {
  readonly status: 'unchanged' | 'planned' | 'declined' | 'done'
  /** How many connections and variables were compared before and after adoption, and in which Airflow services. */
  readonly compared: {
    readonly lookups: number
    readonly services: readonly string[]
    /** The services whose own Airflow confirmed the results. The others were compared from the project's files. */
    readonly asked: readonly string[]
    /** Why no service was asked. */
    readonly unasked?: string | undefined
  }
  /** Absent if adopt stopped before it could change anything. */
  readonly secrets?: SecretCount
  /** In a dry run, whether the steps in `left` would keep a real run from changing anything. */
  readonly wouldStop?: boolean
  readonly proof: AdoptionVerification | undefined
  /** Present if adopt tried to delete the replaced rows of Airflow's database. */
  readonly rows?: RowsOutcome | undefined
  /** The pods that `--remove-old` saw reading from Vault. */
  readonly pods?: readonly string[] | undefined
  /** Commands to run in the project's folder. */
  readonly next: readonly string[]
  /** A script for Vault's administrator. Present if the pods' auth method is not set up. */
  readonly setupScript?: string | undefined
}

/** @throws {CommandError | ImportError | FinishError | VaultError} */
export async function adopt(given: string, flags: AdoptOptions): Promise<Adoption> {
  const path = projectFolder(given, flags)
  const options = withRecordedExceptions(path, flags)
  const deployments = locateAirflow(path, options)
  const elsewhere = whereToRun(path, deployments, options)
  if (elsewhere !== undefined) return { ...NOTHING, left: [elsewhere] }
  // A dry run never executes the project's commands.
  const asking = options.dryRun === true ? { ...options, mayRun: no } : options
  const planned = await surveyProject(path, deployments[0], asking)
    .then((survey) => planWithAirflow(survey, options))
    .catch((cause: unknown) => {
      throw cause instanceof NotEditable ? new CommandError('adopt-not-editable', cause.message, { cause }) : cause
    })
  const secrets = secretsLeft(planned, options)
  const verdict = (proof?: AdoptionVerification, rows?: RowsOutcome): Verdict =>
    verdictOf(planned, { secrets, proof, rows }, options)
  const predicted = verdict()
  const { project, connection, after } = planned
  if (planned.unready !== undefined && options.dryRun !== true) {
    const left = predicted.left.slice(0, 1)
    return { ...NOTHING, left, setupScript: planned.unready.script }
  }
  const wouldStop = stopsAt(planned, predicted.left)
  if (wouldStop && options.dryRun !== true) return stopped(planned, predicted.left)
  const { removeOld = false } = options
  // What stays after the removal is no reason to refuse it.
  if (removeOld)
    requireRemovable(
      planned,
      verdictOf(
        planned,
        { secrets, proof: undefined, rows: undefined },
        { ...options, removeOld: false, kubectl: true },
      ).left,
    )
  const { deleted } = planRows(planned, options)
  const oldRows = deleted.map(({ id }) => id)
  const edits = await project.edits()
  if (edits.length > 0 && options.dryRun !== true && options.allowDirty !== true) project.requireClean(false)
  const changes = await planVaultChanges(planned, options)
  if (options.overwrite !== true) requireOwnRoles(planned.survey.early, planned.hub, changes)
  if (options.overwrite !== true) requireOwnPolicies(planned.survey.inPlace, changes)
  await requireReleaseUnchanged(planned, changes, options)
  // `--remove-rows` is its own confirmation.
  const isIdle = edits.length + changes.length === 0 && (oldRows.length === 0 || options.removeRows === true)
  // Skip verification for a Helm project that needs no changes. The project may be a fresh clone, which has no Vault
  // credentials. The user can run `plenum verify --kubectl` instead.
  const proves =
    !planned.survey.skip.includes('proof') && !removeOld && !(isIdle && planned.survey.release !== undefined)
  // Loading the DAGs executes their code, so the user must agree to it. A run with no changes has no confirmation
  // prompt, so it loads the DAGs only if the user passed --airflow.
  const airflow = proves ? (options.airflow ?? (isIdle ? undefined : activeAirflow(project))) : undefined
  const isConfirmed = options.givesConsent !== false && (!isIdle || options.yes === true)
  const consent = isConfirmed || options.trust === true ? planned.probeConsent : undefined
  const permissions = [
    ...(consent ? [{ where: 'trust', text: `verify, why and test may run ${consent.target}` }] : []),
    ...(oldRows.length > 0 && project.deployment.kind === 'compose'
      ? [
          {
            where: 'database',
            text: 'Airflow services whose settings change will be recreated before the rows are deleted',
          },
        ]
      : []),
    ...(airflow
      ? [{ where: 'proof', text: `the DAGs will be loaded with ${airflow}, which executes their code` }]
      : []),
  ]
  const proposal = { ...proposalOf(planned, { edits, changes, secrets, permissions }), oldRows }
  const { vault } = proposal
  options.show(proposal)
  // An imported file that loses the moved entries no longer writes them.
  const writes = rowUsesOf(planned.survey.facts).filter(({ imports }) => !imports || !project.draft.isChanged(imports))
  warnOfWriters(writes, planned.hub.hub.entries, planned.hub, options.observer)
  if (!isIdle) requireAdoptionAccess(planned, edits)
  const services = after.flatMap(({ name, readsHub }) => (readsHub ? name : []))
  const { answers, unasked } = planned.survey.observed
  const asked = connection === undefined ? [] : [...answers.keys()]
  const compared = { lookups: planned.compared, services, asked, unasked: isIdle ? undefined : unasked?.why }
  const result = { ...proposal, ...predicted, compared, secrets, proof: undefined, next: [] }
  if (options.dryRun === true) return { ...result, wouldStop, status: isIdle ? 'unchanged' : 'planned' }
  if (!isIdle && usesLocalVault(planned.hub)) requireUnix('a Vault on this machine')
  if (!isIdle && !(await options.approve())) return { ...result, adopted: false, status: 'declined' }
  const pods = removeOld && !isIdle ? await requirePodsServed(planned, 'before', options) : undefined
  const before = isIdle ? undefined : await loadBefore(planned, { ...options, airflow })
  let proof: AdoptionVerification | undefined
  const prove = async (): Promise<readonly Step[]> => {
    if (proves) proof ??= await verifyAdoption(planned, before, { ...options, airflow })
    return verdict(proof).left.filter(({ kind }) => kind === 'proof')
  }
  const objections = isIdle
    ? []
    : await writeOrRevert(planned, { edits, vault, isAsked: asked.length > 0, prove }, options)
  if (objections.length > 0) return stopped(planned, objections)
  if (consent !== undefined) saveProbeConsent(planned.hub, consent, options.observer)
  await prove()
  const rows = removeOld || verdict(proof).adopted ? await removeRows(planned, deleted, options) : undefined
  // The service needs no `plenum up`, unless plenum.yaml has values that were never applied.
  const needsUp = planned.hub.target.kind === 'service' && proof?.isVerified === false && proof.lacksValuesOnly
  const next = connection === undefined ? [] : [...(needsUp ? [commandLine('up')] : []), ...connection.next()]
  const status = isIdle && !rows?.removed.length ? 'unchanged' : 'done'
  return { ...result, ...verdict(proof, rows), proof, rows, pods, status, next }
}

function stopped(planned: Planned, left: readonly Step[]): Adoption {
  const [findings, services] = [findingsOf(planned), servicesOf(planned)]
  return { ...NOTHING, findings, services, secrets: secretsKept(planned), left }
}

/** Plans once to see whether anything would change, and again with what Airflow's containers say. */
async function planWithAirflow(survey: Survey, options: AdoptOptions): Promise<Planned> {
  const first = await planAdoption(survey, options)
  const { project, connection, refusal } = first
  const isNewRelease = survey.early.target.chartValues === undefined && first.hub.target.chartValues !== undefined
  if (isNewRelease && connection !== undefined && isWritingUndecided(first.hub) && (await options.offerWrites?.()))
    return planAdoption(first.survey, { ...options, allowsWrites: true })
  // Airflow may have the provider although its files do not show that.
  const isOpen = refusal instanceof NotWirable || (connection !== undefined && project.draft.changed().length > 0)
  if (options.dryRun === true || !project.hasContainers || !isOpen || survey.observed.unasked !== undefined)
    return first
  if (options.allowDirty !== true && connection !== undefined) project.requireClean(false)
  return planAdoption({ ...first.survey, observed: await observeBefore(first, options) }, options)
}

const NOTHING: Omit<Adoption, 'left'> = {
  files: [],
  remarks: [],
  findings: [],
  vault: [],
  notes: [],
  next: [],
  status: 'unchanged',
  adopted: false,
  compared: { lookups: 0, services: [], asked: [] },
  proof: undefined,
}

const no = async (): Promise<boolean> => false

async function planVaultChanges(
  { opened }: Planned,
  { observer, signal, overwrite }: AdoptOptions,
): Promise<Plan['changes']> {
  let changes: Plan['changes'] = []
  const tell: Observer['tell'] = (event) => {
    if (event.kind === 'planned') changes = event.plan.changes
    observer.tell(event)
  }
  await importEntries(opened, { dryRun: true, overwrite, signal, observer: { tell }, approve: async () => false })
  return changes
}
