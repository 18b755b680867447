/** Asks each of Airflow's workloads for the entries that its role must read, and returns the results as checks. */
import type { FingerprintKey } from '../../base/sensitive/index.ts'
import {
  accessOf,
  asPlatformLogin,
  centralReader,
  type HubRole,
  projectOfRole,
  readersOf,
  roleOf,
} from '../../hub/index.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { LookupFinding } from '../verify/findings.ts'
import type { FoundWorkloads, Workload } from '../workloads/workload.ts'
import { type ProbedId, subjectOf } from './answer.ts'
import { answersOf, type Probed, type WorkloadAnswer } from './combine.ts'
import { askInTurn, teamsByFolder } from './in-turn.ts'
import { type ProbeOrder, runProbe } from './run.ts'
import { checkOfObstacle, lookupChecks } from './verdict.ts'
import { adviceChecks } from './advice.ts'
import { withPodHint, restartHint } from './hints.ts'

export interface AskOptions extends OperationOptions, Pick<ProbeOrder, 'extension'> {
  readonly key: FingerprintKey
  /** This machine's lookups. Their digests must have been computed with `key`. */
  readonly lookups: readonly LookupFinding[]
  /** IDs that get an answer but no check. */
  readonly extraIds?: readonly ProbedId[] | undefined
  /** The time limit for each workload. */
  readonly timeoutMs?: number | undefined
}

export interface AirflowReport {
  readonly checks: CheckResult[]
  readonly answers: readonly WorkloadAnswer[]
}

/** Stays below the five failed logins that lock an AppRole out. */
const CONCURRENCY = 3

export async function askAirflow(
  hub: Pick<OpenHub, 'hub' | 'target'>,
  found: FoundWorkloads,
  options: AskOptions,
): Promise<AirflowReport> {
  const probed = found.workloads.length === 0 ? [] : await probeAll(hub, found.workloads, options)
  const answers = answersOf(probed)
  const checks = [
    ...found.obstacles.map(checkOfObstacle),
    ...(found.workloads.length === 0 ? [] : lookupChecks(hub, options.lookups, probed, answers)),
    ...adviceChecks(hub, answers),
  ].map((check) => (check.hint === restartHint() ? { ...check, hint: restartHint(found.restart) } : check))
  const isInPods = found.workloads.some(({ isPod }) => isPod)
  return { checks: isInPods ? checks.map(withPodHint) : checks, answers }
}

function probeAll(
  { hub, target }: Pick<OpenHub, 'hub' | 'target'>,
  workloads: readonly Workload[],
  { key, lookups, extraIds = [], extension, timeoutMs, observer, signal }: AskOptions,
): Promise<Probed[]> {
  const access = accessOf(hub, target)
  const readers = readersOf(access)
  const central = roleOf(access, centralReader(hub))
  const lookupsOf = ({ name }: HubRole): LookupFinding[] => lookups.filter(({ role = name }) => role === name)
  const idsOf = (role: HubRole): ProbedId[] => [...lookupsOf(role), ...extraIds]
  const roleOfTeam = (team: string | undefined): HubRole =>
    readers.find((role) => role.purpose.kind === 'team' && projectOfRole(role) === team) ?? central
  const teams = teamsByFolder(hub)
  const byFolder = new Map([...teams].map(([folder, team]) => [folder, idsOf(roleOfTeam(team))]))
  const own = new Set(
    hub.entries.filter(({ sharedWith }) => sharedWith !== 'all').map(({ kind, id }) => `${kind}:${id}`),
  )
  const teamIds = hub.teams === 'apart' ? lookups.filter((one) => own.has(subjectOf(one))) : []
  // A successful login from this machine has reset Vault's count of failures. Without one, the count is unknown.
  const isReset = (role: HubRole): boolean =>
    lookupsOf(role).some(({ outcome, isSimulated }) => outcome.kind === 'resolved' && !isSimulated)
  // An external login may be a password, which Vault locks out like a secret ID.
  const canBeLocked = ({ login }: HubRole): boolean => asPlatformLogin(login) === undefined
  const areReset = readers.every((role) => !canBeLocked(role) || isReset(role) || idsOf(role).length === 0)

  const hasNothingToRead = ({ project }: Workload): boolean =>
    project !== undefined && lookups.length > 0 && idsOf(roleOfTeam(project)).length === 0 && !extension
  const asked = workloads
    .map((one) => (roleOfTeam(one.project) === central ? { ...one, project: undefined } : one))
    .filter((one) => !hasNothingToRead(one))

  return askInTurn<Probed>(asked, {
    step: 'ask Airflow',
    observer,
    concurrency: areReset ? CONCURRENCY : 1,
    async ask(workload, rejected) {
      const { project } = workload
      const order = {
        key,
        lookups: idsOf(roleOfTeam(project)),
        lookupsByFolder: project === undefined ? byFolder : undefined,
        teamIds,
        retriesLogin: areReset,
        extension,
      }
      const answer = await runProbe(workload, order, { timeoutMs, signal })
      const team = project ?? (answer.kind === 'answered' ? teams.get(answer.folder) : undefined)
      const role = roleOfTeam(team)
      if (answer.hasFailedLogin && canBeLocked(role)) rejected.add(team)
      return { workload, role, lookups: lookupsOf(role), answer }
    },
    skip: (workload, obstacle) => ({
      workload,
      role: roleOfTeam(workload.project),
      lookups: [],
      answer: { kind: 'unasked', obstacle },
    }),
  })
}
