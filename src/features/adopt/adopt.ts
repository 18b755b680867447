/**
 * `plenum adopt`: plans, asks once, brings the values into Vault, and then changes the files.
 *
 * Invariant: no file changes before every entry was read back as its reader reads it, and before Vault has the undo
 * record. Nothing of the project runs without a yes, and nothing in a dry run.
 */
import { randomBytes } from 'node:crypto'
import type { Remark } from './model/draft.ts'
import { executeFinish, type FileEdit, newUndoId } from '../../sources/clean-up/index.ts'
import { accessOf, NotEditable } from '../../hub/index.ts'
import type { Finding } from '../../sources/read/index.ts'
import type { Plan } from '../../core/plan/index.ts'
import { writeReaderCredentials } from '../../core/credentials/issue-reader-files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { importEntries, isImported, portsOf } from '../import/index.ts'
import { type Observer, silent } from '../../core/runtime/observer.ts'
import { isUnannounced, recordStarter } from '../../core/runtime/on-demand.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { requireOwnRoles } from './chart-release.ts'
import { whereToRun } from './elsewhere.ts'
import { activeAirflow } from './load-dags.ts'
import { locateAirflow, projectFolder } from './locate.ts'
import { planAdoption, type Planned, type PlanOptions } from './plan.ts'
import { prepareFiles, writeFiles } from './project.ts'
import { type AdoptionProof, loadBefore, prove } from './verify.ts'
import { surveyProject } from './survey.ts'
import { recordLabel } from './undo.ts'
import { type Verdict, verdictOf } from './verdict.ts'

/** What people are shown before they are asked. It holds no value. */
export interface Proposal {
  readonly files: readonly { readonly path: string; readonly diff: string }[]
  readonly remarks: readonly Remark[]
  /** What the sources hold, and Plenum could not read or decide. */
  readonly findings: readonly Finding[]
  /** The addresses of what changes in Vault. */
  readonly vault: readonly string[]
}

export interface Asking {
  readonly dryRun?: boolean | undefined
  readonly allowDirty?: boolean | undefined
  readonly show: (proposal: Proposal) => void
  readonly approve: () => Promise<boolean>
}

export interface AdoptOptions extends PlanOptions, Asking {
  /** A Python that has Airflow, to load the DAGs with. */
  readonly airflow?: string | undefined
}

/** In a dry run, the verdict is the one that a real run would reach before its proof. */
export interface Adoption extends Proposal, Verdict {
  readonly status: 'unchanged' | 'planned' | 'declined' | 'done'
  /** The number of connections and variables whose lookups were compared, and the Airflow services that make them. */
  readonly compared: { readonly lookups: number; readonly services: readonly string[] }
  readonly proof: AdoptionProof | undefined
  /** Commands to run in the project's folder. */
  readonly next: readonly string[]
  /** The values are in an embedded store in `.plenum`, which `git clean` deletes. */
  readonly isStoreInWorkTree?: boolean
  /** For Vault's administrator, if the auth method of the pods is not set up. */
  readonly setupScript?: string | undefined
}

/** @throws {CommandError | ImportError | FinishError | VaultError} */
export async function adopt(given: string, options: AdoptOptions): Promise<Adoption> {
  const path = projectFolder(given, options)
  const deployments = locateAirflow(path, options)
  const elsewhere = whereToRun(path, deployments, options)
  if (elsewhere !== undefined) return { ...NOTHING, left: [elsewhere] }
  // A dry run starts no command of the project.
  const asking = options.dryRun === true ? { ...options, mayRun: no } : options
  const planned = await surveyProject(path, deployments[0], asking)
    .then((survey) => planAdoption(survey, options))
    .catch((cause: unknown) => {
      throw cause instanceof NotEditable ? new CommandError('adopt-not-editable', cause.message, { cause }) : cause
    })
  const { project, opened, connection, after } = planned
  if (planned.unready !== undefined && options.dryRun !== true) {
    const left = verdictOf(planned, undefined, options).left.slice(0, 1)
    return { ...NOTHING, left, setupScript: planned.unready.script }
  }
  const edits = await project.edits()
  if (edits.length > 0 && options.dryRun !== true && options.allowDirty !== true) project.requireClean(false)
  const changes = await planVaultChanges(planned, options)
  if (options.overwrite !== true) requireOwnRoles(planned.survey.early, planned.hub, changes)
  const vault = changes.map(({ address }) => address)
  // Airflow's own settings are doctor's matter, and the wiring may be about to remove them.
  const findings = opened.selection.findings.filter(({ code }) => code !== 'import-setting-secret')
  const isIdle = edits.length + vault.length === 0
  // A colleague's clone of a chart has no credentials, and needs none: `verify --kubectl` checks the release.
  const proves = options.skip?.includes('proof') !== true && !(isIdle && planned.survey.release !== undefined)
  // Where nothing changes nobody is asked, so the DAGs are loaded only if the call says so.
  const airflow = proves ? (options.airflow ?? (isIdle ? undefined : activeAirflow(project))) : undefined
  if (airflow !== undefined)
    project.draft.remarks.unshift({ where: 'proof', text: `${airflow} will load the DAGs, which runs their files` })
  for (const { file, why, call } of planned.survey.sources.passedOver)
    project.draft.remarks.push({ where: project.pathOf(file), text: `not read: ${why}; \`${call}\` reads it` })
  const proposal = { files: diffsOf(edits), remarks: project.draft.remarks, findings, vault }
  options.show(proposal)
  const services = after.flatMap(({ name, readsHub }) => (readsHub ? name : []))
  const compared = { lookups: planned.compared, services }
  const result = { ...proposal, ...verdictOf(planned, undefined, options), compared, proof: undefined, next: [] }
  if (options.dryRun === true) return { ...result, status: isIdle ? 'unchanged' : 'planned' }
  if (!isIdle && !(await options.approve())) return { ...result, adopted: false, status: 'declined' }
  const before = isIdle ? undefined : await loadBefore(planned, { ...options, airflow })
  if (!isIdle) {
    const isNew = isUnannounced(planned.hub)
    // Before .plenum exists, so that no failure leaves it unlisted. The undo record still gets these edits.
    writeFiles(edits.filter(isIgnoreFile))
    await importValues(planned, vault, options)
    recordHowItStarts(planned, isNew, options)
    await changeFiles(planned, edits, options)
  }
  const proof = proves ? await prove(planned, before, { ...options, airflow }) : undefined
  const next = connection?.next(vault.flatMap((one) => /^(?:connection|variable):(.*)/.exec(one)?.[1] ?? [])) ?? []
  const status = isIdle ? 'unchanged' : 'done'
  const { hub, target } = planned.hub
  const isStoreInWorkTree = target.kind === 'embedded' && hub.store === undefined && hub.entries.length > 0
  return { ...result, ...verdictOf(planned, proof, options), proof, status, next, isStoreInWorkTree }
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
  compared: { lookups: 0, services: [] },
  proof: undefined,
}

const isIgnoreFile = ({ path }: FileEdit): boolean => path.endsWith('.dockerignore')

const no = async (): Promise<boolean> => false

export function diffsOf(edits: readonly FileEdit[]): Proposal['files'] {
  return edits.map(({ shown, diff }) => ({ path: shown, diff }))
}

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

async function importValues(
  { opened }: Planned,
  approved: readonly string[],
  { signal, overwrite }: AdoptOptions,
): Promise<void> {
  const known = new Set(approved)
  const approve = async ({ changes }: Plan): Promise<boolean> => changes.every(({ address }) => known.has(address))
  // Any free port, because the project's dev server may have the usual one.
  const outcome = await importEntries(opened, { port: 0, overwrite, signal, approve, observer: silent })
  if (outcome !== undefined && isImported(outcome)) return
  const missing = [
    ...[...(outcome?.applied.notDone ?? []), ...(outcome?.leftAlone ?? [])].map(({ address }) => address),
    ...(outcome?.proof ?? []).flatMap(({ kind, id, outcome: one }) => (one.kind === 'equal' ? [] : `${kind}:${id}`)),
  ]
  const why =
    outcome === undefined
      ? 'Vault has changed since the plan'
      : `Vault does not have ${missing.join(', ')} as the project does`
  throw new CommandError('adopt-not-in-vault', `no file was changed: ${why}`)
}

/** `isNew`: before this run, no Airflow was given the address of the embedded server. */
function recordHowItStarts({ hub, project, connection }: Planned, isNew: boolean, { wired }: AdoptOptions): void {
  if (hub.target.kind !== 'embedded') return
  const isConnected = connection?.environment === hub.environment
  if (wired === true || (isConnected && project.deployment.kind !== 'elsewhere')) recordStarter(hub, 'up')
  else if (isConnected && isNew) recordStarter(hub, 'run')
}

async function changeFiles(
  { hub, hubFiles, project, connection }: Planned,
  edits: readonly FileEdit[],
  { observer, signal }: AdoptOptions,
): Promise<void> {
  await withVault({
    hub,
    port: 0,
    observer,
    async work(endpoint, client) {
      await writeReaderCredentials(hub, accessOf(hub.hub, hub.target), { endpoint, client, signal })
      prepareFiles(edits.filter((edit) => !isIgnoreFile(edit)))
      connection?.write()
      // plenum.yaml has a record of its own, which is undone last: without that file nobody finds the other record.
      const now = Date.now()
      for (const [index, isHub] of [true, false].entries()) {
        const { left } = await executeFinish(
          { rows: [], files: edits.filter(({ path }) => hubFiles.includes(path) === isHub) },
          {
            id: newUndoId(now, randomBytes(4)),
            createdAt: now + index,
            source: recordLabel(project.folder),
            contextKey: randomBytes(32),
            ...portsOf(hub, client, undefined, signal),
            // The files belong together, so Ctrl-C waits for the last one.
            signal: undefined,
          },
        )
        if (left.length > 0)
          throw new CommandError('adopt-unfinished', left.map(({ where, text }) => `${where}: ${text}`).join('; '))
      }
    },
  })
}
