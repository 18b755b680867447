/**
 * Reads the source of `plenum import backend`. Airflow's own backend does the lookups where Airflow runs, so Plenum
 * needs no cloud SDK and no cloud credentials. Nothing is written to that backend.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { usageError } from '../../../base/findings/failure.ts'
import { requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import { subjectOf } from '../../../core/probe/answer.ts'
import { type BackendAnswer, probeBackend } from '../../../core/probe/backend.ts'
import { TRUST_HINT } from '../../../core/runtime/consent.ts'
import { type OperationOptions, withStep } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { findWorkloads, locationOf } from '../../../core/workloads/find.ts'
import type { FoundWorkloads, Obstacle } from '../../../core/workloads/workload.ts'
import { type AirflowLocation, AUTO_PYTHON } from '../../../hub/index.ts'
import { type Finding, ImportError, type Reading, versionsAt } from '../../../sources/read/index.ts'
import { filesOfFolder } from '../folder.ts'
import type { ImportOptions } from '../options.ts'
import { type WantedIds, wantedIds } from './ids.ts'
import { backendReading } from './reading.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const LOCATE =
  'say where Airflow runs with --airflow PYTHON, --compose DIR or --kubectl. For a local Airflow that is not running, load its environment variables into this shell, or pass --airflow-home'

/** @throws {ImportError | CommandError} if no backend could be asked. */
export async function readBackend(
  open: OpenHub,
  named: readonly string[],
  options: ImportOptions & OperationOptions,
): Promise<Reading> {
  const wanted = await wantedIds(open, named, options)
  if (options.dryRun === true) return preview(wanted)
  const { workloads, obstacles: unreached } = await workloadsOf(open, options)
  const obstacles = [...unreached]
  const answers = []
  for (const workload of workloads) {
    const ask = (): Promise<BackendAnswer> => probeBackend(workload, wanted.ids, options.signal)
    const answer = await withStep(options.observer, `ask ${workload.name}`, ask)
    if (answer.kind === 'answered') answers.push(answer)
    else obstacles.push(answer.kind === 'unasked' ? answer.obstacle : notLoaded(workload.name, answer))
  }
  const reads = answers.flatMap((answer) => answer.reads)
  if (reads.length === 0) {
    const names = workloads.map(({ name }) => name).join(', ')
    const { message, hint } =
      obstacles[0] ??
      (answers.some(({ backend }) => backend.isVault)
        ? {
            message: `Airflow already reads a Vault in ${names}`,
            hint: `for another Vault, use ${plenum('import vault --prefix FOLDER')}`,
          }
        : { message: `no secrets backend is configured in ${names}`, hint: LOCATE })
    throw new ImportError('import-backend-unasked', message, { hint })
  }
  const reading = backendReading(reads, wanted, open.hub.airflow.options)
  const unasked = obstacles.map(
    ({ message, hint }): Finding => ({
      severity: 'error',
      code: 'import-backend-unasked',
      where: reading.label,
      id: undefined,
      text: message,
      hint,
    }),
  )
  const { airflow, provider } = answers[0] ?? {}
  const versions = versionsAt('Airflow', { airflow, provider })
  return { ...reading, versions, findings: [...unasked, ...reading.findings] }
}

/** A dry run starts nothing where Airflow runs. */
function preview({ ids, gaps }: WantedIds): Reading {
  const facts = [`not asked in a dry run; would look up ${[...new Set(ids.map(subjectOf))].join(', ')}`]
  return { source: 'backend', label: "Airflow's secrets backend", facts, found: [], findings: gaps }
}

async function workloadsOf(open: OpenHub, options: ImportOptions & OperationOptions): Promise<FoundWorkloads> {
  const { release, namespace, observer, signal } = options
  const given = givenLocation(options)
  const airflowLocation = given ?? locationOf(open) ?? composeIn(open.hub.folder, options) ?? { python: AUTO_PYTHON }
  const kubectl = given === undefined ? await requestedKubectl(open, options, signal) : undefined
  if ((release ?? namespace) !== undefined && (kubectl ?? airflowLocation.kubernetes) === undefined)
    throw usageError('--release and --namespace apply only to pods', 'pass --kubectl or --kube-context')
  const located = { ...open, target: { ...open.target, airflowLocation } }
  const { workloads, obstacles } = await findWorkloads(located, { kubectl, release, namespace, observer, signal })
  // The usual hints assume an Airflow that already reads the hub.
  const hintFor = ({ cause, hint }: Obstacle): string => {
    if (cause === 'no-consent') return TRUST_HINT
    if (workloads.length > 0 || kubectl !== undefined || (given && !given.python)) return hint
    return cause === 'not-running' && airflowLocation.python !== undefined ? LOCATE : `${hint}\nor ${LOCATE}`
  }
  return { workloads, obstacles: obstacles.map((one) => ({ ...one, hint: hintFor(one) })) }
}

function givenLocation(options: ImportOptions): AirflowLocation | undefined {
  const { airflow, airflowHome, compose } = options
  if (compose !== undefined) {
    const location = composeIn(compose, options)
    if (location !== undefined) return location
    throw usageError(
      `no compose file found in ${compose}`,
      'name it in COMPOSE_FILE, or under airflow_location.compose',
    )
  }
  if ((airflow ?? airflowHome) === undefined) return undefined
  const python = airflow?.includes('/') ? resolve(airflow) : (airflow ?? AUTO_PYTHON)
  return { python, home: airflowHome && resolve(airflowHome) }
}

function composeIn(folder: string, options: ImportOptions): AirflowLocation | undefined {
  const files = filesOfFolder(folder, options).texts.flatMap((one) => (one.source === 'compose' ? one.files : []))
  // An Astro project may have only a Dockerfile. Its containers are recognised by their folder.
  const file = files.find((path) => /\.ya?ml$/.test(path)) ?? (existsSync(resolve(folder, '.astro')) && files[0])
  return file ? { compose: { files: [resolve(file)] } } : undefined
}

function notLoaded(name: string, { failure, kwargsFrom }: Extract<BackendAnswer, { kind: 'broken' }>): Obstacle {
  const { cause, error } = failure
  if (cause === 'no-airflow') return { cause: 'failed', message: `${name} has no Airflow`, hint: LOCATE }
  const why = cause.startsWith('kwargs-') ? `${kwargsFrom} does not give a JSON object` : error
  return {
    cause: 'failed',
    message: `Airflow cannot load its secrets backend in ${name}: ${why}`,
    hint: 'run `airflow config get-value secrets backend` there to see the error',
  }
}
