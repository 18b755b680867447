/** Wires Airflow so that its containers do not start without a Vault that Plenum runs. */
import { join } from 'node:path'
import { readsKwargsCommand } from '../../../airflow/settings.ts'
import { CHECK_COMMAND } from '../../../core/credentials/wait-program.ts'
import { MOUNTED } from '../../../core/runtime/credential-files.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { hasOldGate, withGate, withoutGate } from './model/gate.ts'
import { KWARGS, wire, type Wiring } from '../model/wiring.ts'
import type { Project } from '../project/project.ts'
import { composeFolder } from '../../../core/runtime/served.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const SETTING = `${KWARGS}_CMD`
/** What earlier releases wrote. */
const WITHOUT_WAITING = `cat ${MOUNTED.target}/${MOUNTED.kwargs}`

/**
 * A project whose Airflow does not wait for the embedded server is upgraded only if the user passed `--vault`
 * (`isChosen`). Otherwise `plenum adopt` in a clone or a pipeline would change how it starts.
 */
export function keepsOldStart(project: Project, hub: OpenHub, isChosen: boolean): boolean {
  const isOld = project.airflow().every(({ environment }) => environment.get(SETTING)?.reveal() === WITHOUT_WAITING)
  return isOld && !isChosen && mountsEmbedded(project, hub)
}

function mountsEmbedded(project: Project, { hub, run, environment, target }: OpenHub): boolean {
  const folders = [run.credentials(environment, 'airflow').mounted, join(composeFolder(hub.folder), 'airflow')]
  const isMounted = project.airflow().every(({ mounts }) => mounts.some(({ source }) => folders.includes(source)))
  return target.kind === 'embedded' && isMounted
}

/** @throws {NotEditable} */
export function wireWithWaiting(project: Project, hub: OpenHub, wiring: Wiring, isChosen: boolean): void {
  const { draft, deployment } = project
  if (!project.hasContainers) return wire(draft, wiring)
  const isEmbedded = wiring.host !== undefined
  const isKept = !isChosen && mountsEmbedded(project, hub)
  if (keepsOldStart(project, hub, isChosen)) {
    const text = `does not wait for Vault when it starts. To add that, run ${plenum('adopt --vault embedded')}`
    draft.remarks.push({ where: 'Airflow', text })
    return wire(draft, { ...wiring, settings: new Map(wiring.settings).set(SETTING, WITHOUT_WAITING) })
  }
  wire(draft, wiring)
  const files = [...deployment.files, ...(deployment.included ?? [])]
  // An external Vault shares the file with the developers' embedded servers.
  const keepsGate = isEmbedded || (hub.target.kind === 'remote' && hub.hub.airflow.compose === true)
  const isOutdated = files.some((file) => hasOldGate(draft.read(file)))
  if (!keepsGate) for (const file of files) draft.write(file, withoutGate(draft.read(file)))
  // The Astro CLI names its image itself.
  else if (isOutdated || (isEmbedded && !isKept && deployment.kind === 'compose')) addGate(project, files, wiring)
  if (hub.target.kind !== 'remote' && !readsKwargsCommand(hub.hub.airflow.version))
    draft.remarks.push({
      where: 'Airflow',
      text: 'before 2.6.2, Airflow cannot wait for Vault. If Docker restarts it after a reboot, tasks may get old database rows or defaults until Vault is back. Upgrade Airflow, or remove its restart policy',
    })
}

function addGate({ draft }: Project, files: readonly string[], { airflow }: Wiring): void {
  const where = files.join(', ')
  const refusal = draft.refusalOf(where, () => {
    const texts = withGate(
      files.map((file) => draft.read(file)),
      { airflow, command: CHECK_COMMAND, folder: MOUNTED.target },
    )
    for (const [index, file] of files.entries()) draft.write(file, texts[index] ?? '')
  })
  if (refusal !== undefined)
    draft.remarks.push({ where, text: `\`docker compose up\` will not check the embedded server: ${refusal.message}` })
}
