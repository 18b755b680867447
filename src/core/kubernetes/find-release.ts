/** Finds the workloads of a release, and decides which role each should use. */
import { accessOf, admitsAccount, type HubRole, readersOf, serviceAccountsOf, vaultNameOf } from '../../hub/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type AirflowWorkload, airflowWorkloads, UNKNOWN } from './airflow-processes.ts'
import type { ReadData } from './container-view.ts'
import { centralPodRole } from './hub-pods.ts'
import type { Kubectl } from './kubectl.ts'
import { resolveReleaseName, type ReleaseOptions } from './release.ts'
import { findData, readWorkloads } from './workloads.ts'

export interface FoundRelease {
  readonly name: string
  readonly namespace: string
  /** The release's namespace and the teams' namespaces. */
  readonly namespaces: readonly string[]
  readonly workloads: readonly AirflowWorkload[]
  /** The other Helm releases of Airflow in the namespace. */
  readonly others: readonly string[]
  /** Reads from the release's namespace. */
  readonly readData: ReadData
}

/**
 * These components serve all teams, so they must never use a team's role. They would expose that team's entries to the
 * other teams.
 */
const CENTRAL: ReadonlySet<string> = new Set(['api-server', 'webserver', 'scheduler', 'flower', 'task'])

/** @throws {CommandError} if the workloads cannot be listed. */
export async function findRelease(hub: OpenHub, kubectl: Kubectl, options: ReleaseOptions): Promise<FoundRelease> {
  const { name: usual, namespace } = resolveReleaseName(hub, options)
  const ofTeams = teamRoles(hub).flatMap(({ login }) => (login ? serviceAccountsOf(login) : []))
  const namespaces = [
    ...new Set([namespace, ...ofTeams.map((one) => one.namespace).filter((one) => !one.includes('*'))]),
  ]
  const found: AirflowWorkload[] = []
  const readData = dataReader(kubectl, namespace)
  for (const where of namespaces) {
    const read = where === namespace ? readData : dataReader(kubectl, where)
    found.push(...(await airflowWorkloads((await readWorkloads(kubectl, where)).reveal(), where, read)))
  }
  const isHere = ({ account }: AirflowWorkload): boolean => account.namespace === namespace
  const recognised = found.filter((one) => isHere(one) && one.component !== UNKNOWN)
  const releases = [...new Set(recognised.flatMap(({ release }) => release ?? []))]
  const name = options.release ?? (releases.length === 1 ? releases[0] : undefined) ?? usual
  const others = releases.filter((one) => one !== name)
  const workloads = found
    // A team's workers may be deployed outside the release.
    .filter(
      (one) => (isHere(one) && !others.some((other) => other === one.release)) || teamOfAccount(hub, one, namespace),
    )
    // Flower reads only Airflow's own options.
    .filter(({ component }) => component !== 'flower' || hub.hub.airflow.options.size > 0)
  return { name, namespace, namespaces, workloads, others, readData }
}

/**
 * Returns the role that a workload should use. To identify the workload's team, tries its queue first, then the role in
 * its settings (`named`), then its service account. `home` is the release's namespace.
 */
export function wantedRole(hub: OpenHub, workload: AirflowWorkload, named: HubRole | undefined, home: string): HubRole {
  // During a migration (`teams: moving`), a workload may still use the `airflow` role, which reads every team's
  // entries.
  if (named?.purpose.kind === 'airflow') return named
  const ofQueue = teamRoles(hub).find(
    ({ purpose }) => purpose.kind === 'team' && workload.queues.includes(vaultNameOf(hub.hub, purpose.project)),
  )
  const team = ofQueue ?? (named?.purpose.kind === 'team' ? named : teamOfAccount(hub, workload, home))
  return team !== undefined && !CENTRAL.has(workload.component) ? team : centralPodRole(hub)
}

/**
 * Returns the team role that accepts the workload's service account.
 *
 * In the release's namespace (`home`), only an exact account name counts as a match. A wildcard pattern could also
 * match non-team workloads in that namespace, such as the scheduler.
 */
function teamOfAccount(hub: OpenHub, { account }: AirflowWorkload, home: string): HubRole | undefined {
  return teamRoles(hub).find(
    ({ login }) =>
      login !== undefined &&
      admitsAccount(login, account) &&
      serviceAccountsOf(login).some(({ name }) => name === account.name || account.namespace !== home),
  )
}

function teamRoles({ hub, target }: OpenHub): HubRole[] {
  return readersOf(accessOf(hub, target)).filter(({ purpose }) => purpose.kind === 'team')
}

function dataReader(kubectl: Kubectl, namespace: string): ReadData {
  const read = new Map<string, ReturnType<ReadData>>()
  return (kind, name) => {
    const data = read.get(`${kind}/${name}`) ?? findData(kubectl, namespace, kind, name)
    read.set(`${kind}/${name}`, data)
    return data
  }
}
