/**
 * The last step of an adoption: reruns doctor, reads the entries with Airflow's role, and loads the DAGs in a real
 * Airflow.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type DoctorFinding, examine } from '../../doctor/index.ts'
import { accessOf, centralReader, keepsOwnLogin, roleOf } from '../../../hub/index.ts'
import { airflowCredentialFiles, kwargsOnThisMachine } from '../../../core/credentials/airflow-files.ts'
import type { Endpoint } from '../../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { untriedRoles, withoutUntried, withValuesAsWarnings } from '../../../core/verify/index.ts'
import { missingToken, verifyWithCredentials } from '../../../core/reconcile/verify-roles.ts'
import { storesLogin } from '../../../core/runtime/stored-logins.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { loadDags, type LoadedDags } from './load-dags.ts'
import { type Planned, type PlanOptions, withDelivered } from '../plan/plan.ts'
import type { Process } from '../project/processes.ts'
import { readStoredText } from '../../../base/text/index.ts'
import { type Named, caseInsensitiveEntries } from '../../../hub/spellings.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'

export interface AdoptionVerification {
  readonly findings: readonly DoctorFinding[]
  readonly lookups: number
  readonly isVerified: boolean
  /**
   * The roles that were not tested. Each needs a Kubernetes token or JWT that this machine does not have.
   * `lacksValuesOnly` ignores these roles.
   */
  readonly untriedRoles?: readonly string[]
  /** Whether the only failures are entries that have no value yet. */
  readonly lacksValuesOnly: boolean
  /** The result of loading the DAGs. Undefined if they were not loaded. */
  readonly dags: { readonly loaded: number; readonly broken: readonly string[] } | undefined
  /**
   * The DAGs that loaded before the files were changed but now fail to load. DAGs broken by an earlier run are listed
   * by file name.
   */
  readonly lostDags: readonly string[]
}

type AdoptionVerifyOptions = Pick<PlanOptions, 'observer' | 'signal'> & {
  readonly airflow: string | undefined
}

/** Loads the DAGs before any file is changed, as a baseline. */
export async function loadBefore(planned: Planned, options: AdoptionVerifyOptions): Promise<LoadedDags | undefined> {
  const { before, hub } = planned
  if (options.airflow === undefined) return undefined
  // Airflow may have no Vault credentials yet, because `plenum init` and `plenum add` do not issue any. The Vault
  // backend would then fail to start, so load the DAGs without Vault.
  const { kwargs } = airflowCredentialFiles(hub, roleOf(accessOf(hub.hub, hub.target), centralReader(hub.hub)))
  const lacksLogin = hub.target.kind !== 'remote' && !existsSync(kwargs)
  if (lacksLogin || !before.some(({ readsHub }) => readsHub)) return load(planned, before, undefined, options)
  return withVault({
    hub,
    port: 0,
    observer: options.observer,
    work: (endpoint) => load(planned, before, endpoint, options),
  })
}

export async function verifyAdoption(
  planned: Planned,
  before: LoadedDags | undefined,
  options: AdoptionVerifyOptions,
): Promise<AdoptionVerification> {
  const { project, hub } = planned
  const after = withDelivered(planned.before, planned.after, planned.env.moves)
  const { observer, signal, airflow } = options
  const { findings } = await examine({ folder: project.folder, processEnv: project.env.all() })
  return withVault({
    hub,
    port: 0,
    observer,
    readOnly: airflow === undefined,
    async work(endpoint, client) {
      const user = keepsOwnLogin(hub.target) ? client : undefined
      const access = accessOf(hub.hub, hub.target)
      const report = await verifyWithCredentials(hub, { access, endpoint, user, observer, signal })
      const untried = untriedRoles(report)
      // Malformed values and placeholders do not count, because tasks got the same ones before the adoption.
      const { ok, lookups, isolation } = withValuesAsWarnings({ ...withoutUntried(report), values: [] })
      const dags = await load(planned, after, after.some(({ readsHub }) => readsHub) ? endpoint : undefined, options)
      // With a Vault on this machine, the next step is `plenum up`, which writes the values in plenum.yaml.
      const isUpNext = hub.target.kind !== 'remote'
      const failed = lookups.filter(({ outcome }) => outcome.kind !== 'resolved')
      return {
        findings,
        lookups: lookups.length,
        isVerified: ok && untried.length === 0,
        ...(untried.length > 0 && { untriedRoles: untried }),
        lacksValuesOnly:
          failed.every(({ external, outcome }) => (external === true || isUpNext) && outcome.kind === 'missing') &&
          isolation.every(
            ({ problem, expected, isUntried }) => problem === undefined || isUntried === true || expected === 'found',
          ),
        dags: dags && { loaded: dags.ids.length, broken: dags.broken },
        lostDags: dags === undefined ? [] : lostDags(hub, before, dags),
      }
    },
  })
}

/**
 * Returns the DAGs that no longer load. Saves the names of the broken files, so that later runs can report them too. A
 * later run has no other way to know what loaded before the adoption.
 */
function lostDags({ run }: OpenHub, before: LoadedDags | undefined, now: LoadedDags): string[] {
  const list = join(run.path, BROKEN_LIST)
  const earlier = readStoredText(list)?.split('\n') ?? []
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
  { airflow: python, signal }: AdoptionVerifyOptions,
): Promise<LoadedDags | undefined> {
  if (python === undefined) return undefined
  const role = roleOf(accessOf(hub.hub, hub.target), centralReader(hub.hub))
  // Skip loading the DAGs if this machine has no login for Airflow's role, because the secrets backend could not log
  // in. The user's token is no substitute: DAG code must never receive it.
  const hasLogin = role.login === undefined ? storesLogin(hub, role) : missingToken(hub, role) === undefined
  if (endpoint !== undefined && !hasLogin) return undefined
  const kwargs = endpoint && { ...kwargsOnThisMachine(hub, role).reveal(), url: endpoint.address }
  const isMarked = (entry: Named): boolean => processes.every((one) => one.caseInsensitive?.has(caselessKey(entry)))
  const caseInsensitive = caseInsensitiveEntries(hub.hub).filter(isMarked)
  return loadDags(project, { python, processes, kwargs, caseInsensitive, signal, files: survey.facts.dags.files })
}
