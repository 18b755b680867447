/** The last step of an adoption: what doctor still finds, Vault's answers to Airflow's role, and the DAGs in a real Airflow. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type DoctorFinding, examine } from '../doctor/index.ts'
import { accessOf, centralReader, roleOf } from '../../hub/index.ts'
import { airflowCredentialFiles, kwargsOnThisMachine } from '../../core/credentials/airflow-files.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { untriedRoles, withoutUntried, withValuesAsWarnings } from '../../core/verify/index.ts'
import { missingToken, verifyWithCredentials } from '../../core/reconcile/verify-roles.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { loadDags, type LoadedDags } from './load-dags.ts'
import type { Planned, PlanOptions } from './plan.ts'
import type { Process } from './processes.ts'
import { readStoredFile } from '../../base/text/index.ts'

export interface AdoptionProof {
  readonly findings: readonly DoctorFinding[]
  readonly lookups: number
  readonly isVerified: boolean
  /** Roles that have no token of their platform here. If nothing else fails, `lacksValuesOnly` is true. */
  readonly untriedRoles?: readonly string[]
  /** Whether all that fails is external entries without a value. */
  readonly lacksValuesOnly: boolean
  /** Undefined without an Airflow. */
  readonly dags: { readonly loaded: number; readonly broken: readonly string[] } | undefined
  /** The DAGs that loaded before the files were changed, and do not load now. After an earlier run, their files. */
  readonly lostDags: readonly string[]
}

type ProofOptions = Pick<PlanOptions, 'observer' | 'signal'> & {
  readonly airflow: string | undefined
}

/** The DAGs that load before any file is changed. */
export async function loadBefore(planned: Planned, options: ProofOptions): Promise<LoadedDags | undefined> {
  const { before, hub } = planned
  if (options.airflow === undefined) return undefined
  // After `init` and `add`, Airflow has no credentials yet, and would not start with the backend.
  const { kwargs } = airflowCredentialFiles(hub, roleOf(accessOf(hub.hub, hub.target), centralReader(hub.hub)))
  const lacksLogin = hub.target.kind === 'embedded' && !existsSync(kwargs)
  if (lacksLogin || !before.some(({ readsHub }) => readsHub)) return load(planned, before, undefined, options)
  return withVault({
    hub,
    port: 0,
    observer: options.observer,
    work: (endpoint) => load(planned, before, endpoint, options),
  })
}

export async function prove(
  planned: Planned,
  before: LoadedDags | undefined,
  options: ProofOptions,
): Promise<AdoptionProof> {
  const { project, hub, after } = planned
  const { observer, signal, airflow } = options
  const { findings } = await examine({ folder: project.folder, processEnv: project.env.all() })
  return withVault({
    hub,
    port: 0,
    observer,
    isLook: airflow === undefined,
    async work(endpoint) {
      const access = accessOf(hub.hub, hub.target)
      const report = await verifyWithCredentials(hub, { access, endpoint, observer, signal })
      const untried = untriedRoles(report)
      // A value that was malformed before the adoption is no fault of the adoption.
      const { ok, lookups, isolation } = withValuesAsWarnings(withoutUntried(report))
      const dags = await load(planned, after, after.some(({ readsHub }) => readsHub) ? endpoint : undefined, options)
      const failed = lookups.filter(({ outcome }) => outcome.kind !== 'resolved')
      return {
        findings,
        lookups: lookups.length,
        isVerified: ok && untried.length === 0,
        ...(untried.length > 0 && { untriedRoles: untried }),
        lacksValuesOnly:
          failed.every(({ external, outcome }) => external === true && outcome.kind === 'missing') &&
          isolation.every(({ problem, expected }) => problem === undefined || expected === 'found'),
        dags: dags && { loaded: dags.ids.length, broken: dags.broken },
        lostDags: dags === undefined ? [] : lostDags(hub, before, dags),
      }
    },
  })
}

/** A later run has no earlier state to compare with, so the files that this one broke are listed in the run folder. */
function lostDags({ run }: OpenHub, before: LoadedDags | undefined, now: LoadedDags): string[] {
  const list = join(run.path, BROKEN_LIST)
  const earlier = existsSync(list) ? readStoredFile(list).toString().split('\n') : []
  const still = now.broken.filter((file) => earlier.includes(file))
  const lost = before?.ids.filter((id) => !now.ids.includes(id)) ?? []
  const files = [...still, ...now.broken.filter((file) => lost.length > 0 && before?.broken.includes(file) === false)]
  if (files.length === 0) rmSync(list, { force: true })
  else writePrivateFile(list, files.join('\n'))
  return [...lost, ...still]
}

const BROKEN_LIST = 'broken-dags'

async function load(
  { project, hub, survey }: Planned,
  processes: readonly Process[],
  endpoint: Endpoint | undefined,
  { airflow: python, signal }: ProofOptions,
): Promise<LoadedDags | undefined> {
  if (python === undefined) return undefined
  const role = roleOf(accessOf(hub.hub, hub.target), centralReader(hub.hub))
  // Its backend could not log in, and DAG code must not get the user's own token.
  if (endpoint !== undefined && missingToken(hub, role) !== undefined) return undefined
  const kwargs = endpoint && { ...kwargsOnThisMachine(hub, role).reveal(), url: endpoint.address }
  return loadDags(project, { python, processes, kwargs, signal, files: survey.facts.dags.files })
}
