/**
 * An import, after its sources were read: makes the plan, asks, writes values to Vault and declarations to plenum.yaml,
 * and proves that everything arrives.
 */
import { existsSync } from 'node:fs'
import { encodeLike, readBytes } from '../../base/text/index.ts'
import { requireRoles } from '../../core/admin/state.ts'
import { executePlan } from '../../core/reconcile/execute-plan.ts'
import { type ApplyResult, NOTHING_DONE } from '../../core/apply/result.ts'
import { writeReaderCredentials } from '../../core/credentials/issue-reader-files.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import type { Kubectl } from '../../core/kubernetes/kubectl.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { withOneExpiryWarning } from '../../core/reconcile/expiry.ts'
import { type Approve, warnOfNewExpiry } from '../../core/reconcile/plan-and-apply.ts'
import { type OpenHub, readHubFile, shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { publishAfter } from '../../core/reconcile/publish.ts'
import { leftAloneOf } from '../../core/reconcile/up-report.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { type ImportPlan, planImport, type PlanImportOptions, proveImport } from './plan-and-verify.ts'
import { finishHistory, importHistory } from './history.ts'
import { type ChangedFile, type Declared, requireImported } from './import-hub.ts'
import { arrivedEntries, type ImportOutcome } from './outcome.ts'
import type { OpenedImport } from './opened-import.ts'

export interface ImportRunOptions extends OperationOptions {
  readonly overwrite?: boolean | undefined
  /** Ends after the plan. */
  readonly dryRun?: boolean | undefined
  /** The port of the embedded server, where it has to be started. */
  readonly port?: number | undefined
  /** The path of a file that gets the declarations instead of plenum.yaml. */
  readonly out?: string | undefined
  /** Gets the tokens with which roles that log in with a service account read the entries back. */
  readonly kubectl?: Kubectl | undefined
  readonly approve: Approve
}

/** Undefined when nothing was changed: a dry run, or a plan that was not approved. @throws {CommandError} */
export async function importEntries(
  opened: OpenedImport,
  options: ImportRunOptions,
): Promise<ImportOutcome | undefined> {
  for (const { text, hint } of opened.hub.doubts) warn(options.observer, text, hint)
  const { signal, approve, port, dryRun = false } = options
  const observer = withOneExpiryWarning(options.observer)
  const { entries } = opened.selection
  const whole = opened.hub.declaring(entries)
  const { hub } = whole
  requireOneFile(whole, options)
  return withVault({
    hub,
    port,
    observer,
    signal,
    isLook: dryRun,
    async work(endpoint, client) {
      const planning = { client, history: opened.history, overwrite: options.overwrite === true, observer, signal }
      const planned = await planImport(hub, entries, planning)
      const { plan } = planned
      const leftAlone = leftAloneOf(plan, {
        driftHint: 'the plan above says what differs; the same call with --overwrite writes it again',
      })
      observer.tell({ kind: 'planned', plan })
      if (dryRun || (plan.changes.length > 0 && !(await approve(plan, endpoint)))) return undefined
      const last = await afterHistory(hub, opened, planned, planning)
      const applied = await apply(hub, last, planning)
      const changes = last.plan.changes.map(({ address }) => address)
      const arrived = arrivedEntries(entries, { applied, leftAlone, planned: changes })
      // Reported before the next steps, because they may fail as a result of what was not applied.
      observer.tell({ kind: 'applied', applied })
      const written = new Set(applied.done.map(({ address }) => address))
      await finishHistory(hub.hub, arrived, written, planning)
      if (arrived.length > 0) {
        // Usually all entries have arrived, and the text that exists already is right. Making it again takes time for a
        // large plenum.yaml.
        declare(arrived.length === entries.length ? whole : opened.hub.declaring(arrived), options)
      }
      if (signal.aborted) throw interrupted(applied)
      if (arrived.length === 0) return { applied, leftAlone, proof: [] }
      // Otherwise `hub` has declarations that plenum.yaml has not got.
      if (arrived.length === entries.length && options.out === undefined)
        await publishAfter(hub.hub, plan, applied, { ...planning, target: hub.target })
      await warnOfNewExpiry(hub, applied, planning)
      requireRoles(hub, plan)
      // The proof is made with the readers' own credentials; a hub that was just made has none yet.
      await writeReaderCredentials(hub, planned.access, { endpoint, client, signal })
      const proof = await proveImport(hub, arrived, { endpoint, kubectl: options.kubectl, observer, signal })
      return { applied, leftAlone, proof }
    },
  })
}

/** Proves again that an earlier import arrives, and changes nothing. */
export async function checkImport(
  { hub: into, selection: { entries } }: OpenedImport,
  { port, kubectl, observer, signal }: Pick<ImportRunOptions, 'port' | 'kubectl' | 'observer' | 'signal'>,
): Promise<ImportOutcome> {
  requireImported(into, 'check')
  // All entries count as declared here: this is about values in Vault, whether plenum.yaml declares them or not.
  const { hub } = into.declaring(entries)
  const proof = await withVault({
    hub,
    port,
    observer,
    signal,
    isLook: true,
    work: (endpoint) => proveImport(hub, entries, { endpoint, kubectl, observer, signal }),
  })
  return { applied: NOTHING_DONE, leftAlone: [], proof }
}

/**
 * Writes the older versions of objects, if there are any. That needs the mount, so it is made first. It also changes
 * what the plan is based on, so the plan is made again.
 */
async function afterHistory(
  hub: OpenHub,
  { selection }: OpenedImport,
  planned: ImportPlan,
  options: PlanImportOptions,
): Promise<ImportPlan> {
  if (options.history.size === 0) return planned
  const settings = planned.plan.changes.filter(({ kind }) => kind === 'mount')
  if (settings.length > 0) await apply(hub, { ...planned, plan: { ...planned.plan, changes: settings } }, options)
  const creates = new Set(planned.plan.changes.flatMap(({ kind, address }) => (kind === 'mount' ? [] : [address])))
  const entries = selection.entries.filter(({ kind, id }) => creates.has(`${kind}:${id}`))
  await importHistory(hub, entries, options)
  return planImport(hub, selection.entries, options)
}

async function apply(
  hub: OpenHub,
  { plan, access, resolved }: ImportPlan,
  { client, observer, signal }: PlanImportOptions,
): Promise<ApplyResult> {
  if (plan.changes.length === 0) return NOTHING_DONE
  return executePlan(hub, plan, { access, resolved, client, observer, signal })
}

/** How many bytes at the beginning of a file show its encoding: the longest byte order mark. */
const MARK = 3

/**
 * Writes the declarations. They only name what is in Vault, so that plenum.yaml never declares what is missing there.
 * @throws {CommandError} 'import-hub-changed'
 */
function declare({ text, changed }: Declared, { out, observer }: ImportRunOptions): void {
  if (out !== undefined) {
    writePublicFile(out, changed[0]?.text ?? text)
    observer.tell({ kind: 'declared', file: out, isNew: true })
    return
  }
  for (const one of changed) requireSame(one)
  for (const { file, before, text: after } of changed) {
    const isNew = before === undefined
    writePublicFile(file, isNew ? after : encodeLike({ bytes: readBytes(file, MARK) }, after))
    observer.tell({ kind: 'declared', file, isNew })
  }
}

/** Somebody may have edited the file while the plan was read and approved, and would lose that. */
function requireSame({ file, before }: ChangedFile): void {
  if ((existsSync(file) ? readHubFile(file) : undefined) === before) return
  throw new CommandError('import-hub-changed', `${shown(file)} was edited during the import, and is left as it is`, {
    hint: 'the values are in Vault: run the import again, and it adds their declarations',
  })
}

/** `--out` takes one text. */
function requireOneFile({ changed }: Declared, { out }: ImportRunOptions): void {
  if (out === undefined || changed.length <= 1) return
  const files = changed.map(({ file }) => shown(file)).join(', ')
  throw wrongCall(
    `--out takes one file, and these declarations belong into several: ${files}`,
    'import one project after the other with --only, or leave --out away',
  )
}

function interrupted({ done, left, notDone }: ApplyResult): CommandError {
  return new CommandError('interrupted', `interrupted: ${done.length} applied, ${left + notDone.length} left`, {
    hint: 'run it again: it goes on where it stopped, and writes nothing twice',
  })
}
