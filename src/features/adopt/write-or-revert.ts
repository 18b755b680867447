/** Fills Vault and writes the edits of an adoption. Reverts the edits if a check objects. */
import type { Plan } from '../../core/plan/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { importEntries, isImported } from '../import/index.ts'
import { silent } from '../../core/runtime/observer.ts'
import { isUnannounced, recordStarter } from '../../core/runtime/embedded/on-demand.ts'
import type { Planned, PlanOptions } from './plan/plan.ts'
import { writeAdoption } from './write/write-files.ts'
import { requirePodsServed } from './trial/pods-served.ts'
import { rejection } from './summary/verdict.ts'
import type { Step } from './model/step.ts'
import { observeAfter, observeResolved } from './trial/observe.ts'
import type { FileEdit } from '../../sources/clean-up/index.ts'

interface Writing {
  readonly edits: readonly FileEdit[]
  /** The addresses in Vault that the user has approved. */
  readonly vault: readonly string[]
  /** Whether Airflow's containers answered before the adoption. */
  readonly isAsked: boolean
  /** Runs the last checks, and returns what they object to. */
  readonly prove: () => Promise<readonly Step[]>
}

class Objection extends Error {}

/** Returns why the edits were reverted, or nothing if they stay. */
export async function writeOrRevert(
  planned: Planned,
  writing: Writing,
  options: PlanOptions,
): Promise<readonly Step[]> {
  const { edits, vault, isAsked, prove } = writing
  const isNew = isUnannounced(planned.hub)
  let objections: readonly Step[] = []
  const check = async (stage: 'wired' | 'removed'): Promise<void> => {
    const differences = isAsked ? await (stage === 'wired' ? observeAfter : observeResolved)(planned, options) : []
    if (differences.length > 0) objections = [rejection(differences, options)]
    else if (stage === 'removed' && planned.isFirst) objections = await prove()
    if (objections.length > 0) throw new Objection()
  }
  try {
    await writeAdoption(planned, edits, options, { fillVault: () => fillVault(planned, vault, options), check })
  } catch (error) {
    if (error instanceof Objection) return objections
    throw error
  }
  recordHowItStarts(planned, isNew, options)
  return []
}

async function fillVault(planned: Planned, vault: readonly string[], options: PlanOptions): Promise<void> {
  const { hub, survey } = planned
  await importValues(planned, vault, options)
  // A refused run may have written the new entries to Vault already, so `vault` can be empty.
  const hasNew = vault.length > 0 || hub.hub.entries.length > survey.early.hub.entries.length
  if (options.removeOld === true && hasNew) await requirePodsServed(planned, 'imported', options)
}

async function importValues(
  { opened }: Planned,
  approved: readonly string[],
  { signal, overwrite }: PlanOptions,
): Promise<void> {
  const known = new Set(approved)
  const approve = async ({ changes }: Plan): Promise<boolean> => changes.every(({ address }) => known.has(address))
  // Use any free port, because the project's dev server may occupy the default one.
  const outcome = await importEntries(opened, { port: 0, overwrite, signal, approve, observer: silent })
  if (outcome !== undefined && isImported(outcome)) return
  const missing = [
    ...[...(outcome?.applied.notDone ?? []), ...(outcome?.leftAlone ?? [])].map(({ address }) => address),
    ...(outcome?.proof ?? []).flatMap(({ kind, id, outcome: one }) => (one.kind === 'equal' ? [] : `${kind}:${id}`)),
  ]
  const why =
    outcome === undefined
      ? 'Vault changed after the plan was made'
      : `Vault does not have the project's values for ${missing.join(', ')}`
  throw new CommandError('adopt-not-in-vault', `no files were changed: ${why}`)
}

/**
 * Records which command starts the embedded server: `plenum up` or `plenum run`. `isNew` is true if Airflow is being
 * connected to this server for the first time.
 */
function recordHowItStarts({ hub, project, connection }: Planned, isNew: boolean, { wired }: PlanOptions): void {
  if (hub.target.kind !== 'embedded') return
  if (wired === true || (connection !== undefined && project.deployment.kind !== 'elsewhere')) recordStarter(hub, 'up')
  else if (connection !== undefined && isNew) recordStarter(hub, 'run')
}
