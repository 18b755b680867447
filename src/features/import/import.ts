/**
 * Runs an import after its sources have been read. It builds the plan and asks for confirmation. It then writes values
 * to Vault and declarations to plenum.yaml, and verifies that every entry can be read back.
 */
import { existsSync } from 'node:fs'
import { encodeLike, readBytes } from '../../base/text/index.ts'
import { requireRoles } from '../../core/admin/state.ts'
import { executePlan } from '../../core/reconcile/execute-plan.ts'
import { type ApplyResult, interrupted, NOTHING_DONE } from '../../core/apply/result.ts'
import { keepOnDemand } from '../../core/runtime/embedded/on-demand.ts'
import { writeReaderCredentials } from '../../core/credentials/issue-reader-files.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { Kubectl } from '../../core/kubernetes/kubectl.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { withOneExpiryWarning } from '../../core/reconcile/expiry.ts'
import { type Approve, warnOfNewExpiry } from '../../core/reconcile/plan-and-apply.ts'
import { type OpenHub, readHubFile, shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { publishAfter, publishAddedNames } from '../../core/reconcile/publish.ts'
import { leftAloneOf } from '../../core/reconcile/up-report.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { type ImportPlan, planImport, type PlanImportOptions, verifyImport } from './plan-and-verify.ts'
import { finishHistory, importHistory } from './history.ts'
import { type ChangedFile, type Declared, requireImported } from './import-hub.ts'
import { arrivedEntries, type ImportOutcome } from './outcome.ts'
import type { OpenedImport } from './opened-import.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'

export interface ImportRunOptions extends OperationOptions {
  readonly overwrite?: boolean | undefined
  /** Stop after showing the plan. */
  readonly dryRun?: boolean | undefined
  /** The port for the embedded server, if it must be started. */
  readonly port?: number | undefined
  /** A file to write the declarations to instead of plenum.yaml. */
  readonly out?: string | undefined
  /** Used to get service account tokens, so that entries can be read back with roles that log in through Kubernetes. */
  readonly kubectl?: Kubectl | undefined
  readonly approve: Approve
}

/**
 * Imports the selected entries. Returns undefined in a dry run, or if the plan was not approved.
 * @throws {CommandError}
 */
export async function importEntries(
  opened: OpenedImport,
  options: ImportRunOptions,
): Promise<ImportOutcome | undefined> {
  for (const { text, hint } of opened.hub.warnings) warn(options.observer, text, hint)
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
    readOnly: dryRun,
    async work(endpoint, client) {
      const planning = {
        endpoint,
        client,
        history: opened.history,
        overwrite: options.overwrite === true,
        observer,
        signal,
      }
      const planned = await planImport(hub, entries, planning)
      const { plan } = planned
      const leftAlone = leftAloneOf(plan, {
        driftHint:
          'see the plan above for the differences, and run the command again with --overwrite to replace the value in Vault',
      })
      observer.tell({ kind: 'planned', plan })
      if (dryRun || (plan.changes.length > 0 && !(await approve(plan, endpoint)))) return undefined
      const last = await afterHistory(hub, opened, planned, planning)
      const applied = await apply(hub, last, planning)
      const changes = last.plan.changes.map(({ address }) => address)
      const arrived = arrivedEntries(entries, { applied, leftAlone, planned: changes })
      // Report the applied changes now, not at the end. After a partial apply, a later step may throw, and the user
      // would never learn what was written.
      observer.tell({ kind: 'applied', applied })
      const written = new Set(applied.done.map(({ address }) => address))
      await finishHistory(hub.hub, arrived, written, planning)
      if (arrived.length > 0) {
        // If all entries were written, reuse the declarations built earlier. Rebuilding them is slow for a large
        // plenum.yaml.
        declare(arrived.length === entries.length ? whole : opened.hub.declaring(arrived), options)
      }
      if (signal.aborted) throw interrupted(applied)
      if (arrived.length === 0) return { applied, leftAlone, proof: [] }
      // The catalog is built from the declarations in `hub`, so publish it only if all of them were saved to
      // plenum.yaml.
      if (arrived.length === entries.length && options.out === undefined) {
        const publishing = { ...planning, target: hub.target, environment: hub.environment }
        await publishAfter(hub.hub, plan, applied, publishing)
        await publishAddedNames(hub.hub, opened.hub.current?.hub, publishing)
      }
      await warnOfNewExpiry(hub, applied, planning)
      requireRoles(hub, plan)
      keepOnDemand(hub)
      // Issue any missing credentials first. Verification logs in as each client, and a new hub has no client
      // credentials yet. If VAULT_ADDR replaces a local Vault, no client on this machine uses that server.
      if (endpoint.kind === hub.target.kind)
        await writeReaderCredentials(hub, planned.access, { endpoint, client, signal })
      const proof = await verifyImport(hub, arrived, { endpoint, kubectl: options.kubectl, observer, signal })
      return { applied, leftAlone, proof }
    },
  })
}

/** Verifies an earlier import again, without changing anything. */
export async function checkImport(
  { hub: into, selection: { entries } }: OpenedImport,
  { port, kubectl, observer, signal }: Pick<ImportRunOptions, 'port' | 'kubectl' | 'observer' | 'signal'>,
): Promise<ImportOutcome> {
  requireImported(into)
  // Declare the entries in memory, without changing plenum.yaml, so that undeclared entries can be verified too.
  const { hub } = into.declaring(entries)
  const proof = await withVault({
    hub,
    port,
    observer,
    signal,
    readOnly: true,
    work: (endpoint) => verifyImport(hub, entries, { endpoint, kubectl, observer, signal }),
  })
  return { applied: NOTHING_DONE, leftAlone: [], proof }
}

type ImportTarget = PlanImportOptions & { readonly endpoint: Endpoint }

/**
 * Writes any older versions of the entries, creating the mount if needed. These writes make the existing plan outdated,
 * so a new plan is returned.
 */
async function afterHistory(
  hub: OpenHub,
  { selection }: OpenedImport,
  planned: ImportPlan,
  options: ImportTarget,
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
  { endpoint, client, observer, signal }: ImportTarget,
): Promise<ApplyResult> {
  if (plan.changes.length === 0) return NOTHING_DONE
  return executePlan(hub, plan, { access, resolved, endpoint, client, observer, signal })
}

/** The number of bytes needed to detect a file's encoding, which is the length of the longest byte order mark. */
const MAX_BOM_BYTES = 3

/**
 * Writes the declarations. Only entries that were written to Vault are declared, so that plenum.yaml never declares a
 * missing entry.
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
    writePublicFile(file, isNew ? after : encodeLike({ bytes: readBytes(file, MAX_BOM_BYTES) }, after))
    observer.tell({ kind: 'declared', file, isNew })
  }
}

/**
 * Fails if someone edited the file while the user was reviewing the plan. Writing the file now would overwrite those
 * edits.
 */
function requireSame({ file, before }: ChangedFile): void {
  if ((existsSync(file) ? readHubFile(file) : undefined) === before) return
  throw new CommandError(
    'import-hub-changed',
    `${shown(file)} was edited during the import, so Plenum did not update it`,
    {
      hint: 'the values are already in Vault; run the import again to add their declarations',
    },
  )
}

/** Fails if `--out` is used and the declarations span more than one file. */
function requireOneFile({ changed }: Declared, { out }: ImportRunOptions): void {
  if (out === undefined || changed.length <= 1) return
  const files = changed.map(({ file }) => shown(file)).join(', ')
  throw usageError(
    `--out writes a single file, but these declarations belong in several: ${files}`,
    'import one project at a time with --only, or omit --out',
  )
}
