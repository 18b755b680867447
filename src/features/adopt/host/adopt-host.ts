/**
 * `plenum adopt -e ENV` in a clone on a host: copies the values of that host's Airflow to the environment's Vault.
 *
 * Invariant: it changes no file, connects nothing, and issues no login.
 */
import { fingerprintKey, visible } from '../../../base/sensitive/index.ts'
import { findAirflowPython } from '../../../core/runtime/find-python.ts'
import { type OperationOptions, silent, warn } from '../../../core/runtime/observer.ts'
import { type EnvironmentOptions, HUB_FILE, type OpenHub, openHub } from '../../../core/runtime/open-hub.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import {
  type Comparison,
  compareValues,
  type Gap,
  nameOf,
  type Today,
  type ValueName,
} from '../../../core/switch-over/compare.ts'
import type { Question } from '../../../core/switch-over/ask-airflow.ts'
import { readHubValues } from '../../../core/switch-over/vault-values.ts'
import { blocked } from '../../../core/workloads/launcher.ts'
import { findLocalWorkloads } from '../../../core/workloads/local.ts'
import type { FoundWorkloads } from '../../../core/workloads/workload.ts'
import { isWritingUndecided } from '../../../hub/rules/airflow-writes.ts'
import { readingCode } from '../../../sources/clean-up/index.ts'
import type { FoundEntry } from '../../../sources/read/index.ts'
import { gatherFacts, projectFiles, rowUsesOf } from '../../doctor/index.ts'
import { type ImportHub, openImportHub, requireContainerConsent, selectWith } from '../../import/index.ts'
import { warnOfWriters } from '../model/row-users.ts'
import { teamsOf } from '../model/teams.ts'
import type { Project } from '../project/project.ts'
import { type EnvLines, envLinesOf } from './env-lines.ts'
import { findToday } from './find-today.ts'
import { keptValues, type LeftValue, type Write } from './model/kept-values.ts'
import { systemdAirflow, type Unconnected } from './recognise.ts'
import { planWrites, type Session, writeValues } from './write-values.ts'
import { inviteCommand } from '../../../hub/access/host-roles.ts'
import { hostname } from 'node:os'
import { containerEnvsOf } from '../../../hub/env-vars.ts'

export interface HostOptions extends EnvironmentOptions, OperationOptions {
  readonly except?: readonly string[] | undefined
  readonly dryRun?: boolean | undefined
  /** Gets the changes, unless there are none. Returns which to make. */
  readonly approve: (changes: HostChanges) => Promise<'all' | 'additions' | 'none'>
}

export interface HostChanges {
  readonly added: readonly ValueName[]
  readonly replaced: readonly ValueName[]
}

export interface HostAdoption extends HostChanges {
  readonly status: 'unchanged' | 'planned' | 'declined' | 'done'
  /** Where the values are from. */
  readonly places: readonly string[]
  readonly left: readonly LeftValue[]
  /** The rows that stay in Airflow's database by design. */
  readonly rows: readonly ValueName[]
  /** What to add to the tracked files, for the entries that only this environment has. */
  readonly undeclared: readonly string[]
  /** The command that invites this host. */
  readonly invite: string
  /** The declared names that Vault has no value for, and that the host does not have either. */
  readonly missing: readonly ValueName[]
  readonly envLines: readonly EnvLines[]
  /** Whether plenum.yaml could have `airflow_writes`, and has not decided. */
  readonly mayWrite: boolean
  /** What a first connection would find now. */
  readonly comparison: Comparison
}

const DRY_RUN: Gap = {
  message: "Airflow's database and processes, because a dry run runs none of the project's code",
  hint: 'without --dry-run, adopt lists the changes before it asks',
  isBlocking: false,
}

/** @throws {CommandError | ImportError | VaultError} */
export async function adoptHost(clone: Unconnected, options: HostOptions): Promise<HostAdoption> {
  const { project } = clone
  const { environment, processEnv, consent, commandName, observer, signal, dryRun = false } = options
  const where = { hub: project.folder, environment, processEnv, consent, commandName }
  const open = openHub(where, observer, 'unchecked')
  const inVault = <T>(hub: OpenHub, work: (session: Session) => Promise<T>): Promise<T> =>
    withVault({
      hub,
      observer,
      signal,
      readOnly: dryRun,
      work: (endpoint, client) => work({ ...hub, endpoint, client, observer, signal }),
    })

  const key = fingerprintKey()
  const names = await inVault(open, (session) => readHubValues(open, session, key))
  const today = await readHost(clone, open, { key, names, withData: true }, options)
  for (const { message, hint } of today.gaps) warn(observer, `not read: ${message}`, hint)
  const uses = rowUsesOf(await gatherFacts(projectFiles(project.folder, project.env.all())))
  const recorded = open.hub.adoptExcept ?? []
  const unrecorded = options.except?.filter((one) => !recorded.includes(one)) ?? []
  if (unrecorded.length > 0)
    warn(
      observer,
      '--except holds only for this run, because adopt changes no file on a host',
      `on your own machine, add ${visible(unrecorded.join(', '))} to adopt_except in ${HUB_FILE}`,
    )
  const except = [...recorded, ...unrecorded]
  const kept = keptValues(today.values, { hub: open.hub, inVault: names, uses, except })
  const into = openImportHub(where, silent, [])
  const fresh = placeInProjects(project, open, into, kept.undeclared)
  warnOfWriters(uses, [...names, ...fresh.writes.map(({ name }) => name)], open, observer)
  const stored = new Set(names.flatMap((one) => (one.digests === undefined ? [] : nameOf(one))))
  const replaces = ({ name }: Write): boolean => stored.has(nameOf(name))
  const changesOf = (writes: readonly Write[]): HostChanges => ({
    added: writes.flatMap((one) => (replaces(one) ? [] : one.name)),
    replaced: writes.filter(replaces).map(({ name }) => name),
  })

  return inVault(into.declaring(fresh.writes.map(({ entry }) => entry)).hub, async (session) => {
    const { due, held } = await planWrites(session, [...kept.declared, ...fresh.writes])
    const choice = due.length === 0 || dryRun ? 'all' : await options.approve(changesOf(due))
    const chosen = due.filter((one) => choice === 'all' || (choice === 'additions' && !replaces(one)))
    const failed = dryRun || chosen.length === 0 ? [] : await writeValues(session, chosen)
    const left = [...kept.left, ...fresh.left, ...held, ...failed]
    const unwritten = new Set(left.map(({ name }) => name))
    const isWritten = ({ name }: Write): boolean => !unwritten.has(name)
    const after = await readHubValues(session, session, key)
    const onHost = new Set(today.values.map(nameOf))
    return {
      status: due.length === 0 ? 'unchanged' : dryRun ? 'planned' : choice === 'none' ? 'declined' : 'done',
      ...changesOf(chosen.filter(isWritten)),
      places: [...new Set(today.values.map((one) => one.where))],
      left,
      rows: kept.rows,
      undeclared: fresh.writes.filter(isWritten).map(({ name }) => nameOf(name)),
      missing: after.filter((one) => one.digests === undefined && !onHost.has(nameOf(one))),
      invite: inviteCommand({
        purpose: 'airflow',
        host: hostname().toLowerCase(),
        environment,
        roles: [...new Set(containerEnvsOf(open.hub).map((one) => one.project))].map((name) => ({
          short: `project-${name}`,
        })),
      }),
      envLines: envLinesOf(project, after, except),
      mayWrite: isWritingUndecided(open),
      comparison: compareValues(today, after),
    }
  })
}

function readHost(clone: Unconnected, open: OpenHub, question: Question, options: HostOptions): Promise<Today> {
  const { project, stack } = clone
  const { folder, hasContainers } = project
  // `up` also runs where there is no Docker, but here the user has said that Airflow does.
  const strict = stack !== undefined && 'isBlocking' in stack ? { ...stack, isBlocking: true } : stack
  return findToday({ project, stack: strict }, question, {
    ...options,
    findProcesses: () => findProcesses(open),
    async mayAsk() {
      if (options.dryRun === true) return DRY_RUN
      if (hasContainers) await requireContainerConsent(folder, options, 'ask Airflow for its values')
      return undefined
    },
  })
}

async function findProcesses(open: OpenHub): Promise<FoundWorkloads> {
  const services = await systemdAirflow()
  if (services.length > 0) return { workloads: services, obstacles: [] }
  const python = findAirflowPython(open.env.all())
  const found = python === undefined ? undefined : await findLocalWorkloads(open, python, undefined)
  if (found !== undefined && found.obstacles.every(({ cause }) => cause !== 'not-running')) return found
  return blocked(
    'not-running',
    "Airflow's database and processes, because no running Airflow was found",
    "start Airflow, and run this as root if systemd starts it. Otherwise run it as Airflow's user, with its virtualenv active",
  )
}

/** Leaves out Airflow's untouched default connections, and IDs that Vault cannot hold. */
function placeInProjects(
  project: Project,
  { hub, environment }: OpenHub,
  into: ImportHub,
  found: readonly FoundEntry[],
): { writes: Write[]; left: LeftValue[] } {
  const declared = hub.projects.map(({ name }) => name)
  const ids = found.map(({ id }) => id)
  const { rules } = teamsOf({ hub: hub.name, declared, ids, code: readingCode(project.code().code) })
  // An environment cannot add a project.
  const holding = declared.includes(rules.holding) ? rules.holding : (declared[0] ?? rules.holding)
  const { entries, leftOut } = selectWith(
    [{ source: 'airflow-db', label: 'Airflow', facts: [], found, findings: [] }],
    into,
    { environment, holding, names: 'none', spelling: 'lower' },
    { asked: new Map(), rules: { ...rules, holding } },
  )
  const left = leftOut.flatMap(({ kind, id, reason, text: why }) =>
    reason === 'default' || kind === 'secret' || kind === 'name' ? [] : { name: { kind, id }, why },
  )
  const writes = entries.flatMap((entry) =>
    entry.kind === 'secret' ? [] : { entry, name: { kind: entry.kind, id: entry.id } },
  )
  return { writes, left }
}
