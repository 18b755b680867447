/**
 * Explains Airflow's lookup of an id: traces it from this machine, then asks Airflow where it gets the id from. Never
 * returns secret values.
 */
import { connectionEnvName, nearIds, variableEnvName } from '../../airflow/index.ts'
import { wantsPlenumBackend } from '../../airflow/settings.ts'
import { describeFailure, usageError } from '../../base/findings/failure.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { resolveName } from '../../core/entries/env-vars.ts'
import { type EntryOptions, inSession, parseName, type Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { findBySpelling } from '../../core/entries/spelling.ts'
import { projectReading } from '../../core/entries/team-copies.ts'
import { runChecks, SHOWN_BY_LOOKUPS } from '../../core/health/checks.ts'
import { type AirflowOptions, consultAirflow } from '../../core/health/consult-airflow.ts'
import { doubtsSecretId } from '../../core/health/role-files.ts'
import { notChecked } from '../../core/probe/verdict.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { checkServing } from '../../core/workloads/serving.ts'
import { type CheckResult, lookupsPass, THIS_MACHINE, VERDICT } from '../../hub/formats/check-result.ts'
import { ENV_PREFIX } from '../../hub/env-var-name.ts'
import { containersOf, type DeliveredVar, envVarDefining, isForAirflow } from '../../hub/env-vars.ts'
import {
  accessOf,
  centralReader,
  type Hub,
  isMeantFor,
  OBJECT_KINDS,
  type ObjectKind,
  projectOfRole,
  readEnvLayers,
  readerOfProject,
  roleOf,
} from '../../hub/index.ts'
import { VaultError } from '../../vault/index.ts'
import { roleReaderFor, standInReader } from './as-airflow.ts'
import { fails, type LookupRequest, type LookupStep, storedKind, traceLookup, type Verdict } from './why-trace.ts'
import { explainUnlisted } from './why-unlisted.ts'
import { hasValue, sourcesOf, verdictHere, verdictOf, type WorkloadSource } from './why-verdict.ts'
import { entriesWithId, envVarsNamed } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ExplainedLookUp extends Verdict {
  readonly ok: boolean
  readonly kind: LookupRequest['kind']
  readonly id: string
  /** The error that a task gets if Airflow also fails to find the id in its environment variables and database. */
  readonly message: string | null
  /** The entry that has the id, or else the one with the most similar id. */
  readonly entry?: (Pick<Entry, 'kind' | 'id' | 'project'> & { readonly isSimilar: boolean }) | undefined
  /** The lookup from this machine. */
  readonly steps: readonly LookupStep[]
  /** Empty if Airflow was not asked. */
  readonly workloads: readonly WorkloadSource[]
  readonly checks: readonly CheckResult[]
}

export interface LookupOptions extends EntryOptions, AirflowOptions {
  /** With `teams: apart`, the project whose task performs the lookup. Defaults to the project that owns the entry. */
  readonly project?: string | undefined
  /** Makes `ok` false if a check could not run. */
  readonly strict?: boolean | undefined
  /** Checks only the role's policy and the entry's field names, so that no value is read. Default false. */
  readonly namesOnly?: boolean | undefined
}

interface Evidence extends Pick<ExplainedLookUp, 'kind' | 'entry' | 'steps' | 'workloads' | 'checks'> {
  readonly here: Verdict
  /** Whether Plenum's backend would raise its own error instead of Airflow's. */
  readonly isFatal: boolean
}

export const otherTeams = (): CheckResult => ({
  code: 'verify-lookup',
  state: 'not-checked',
  subject: null,
  evidence: null,
  message: 'the other teams that share this entry were not checked',
  hint: `pass --project NAME, or run ${plenum('verify')}`,
  omitted: true,
})

const RATE_LIMITED: Verdict = {
  outcome: 'unknown',
  reason: "Vault rejected the request because of a rate limit quota, which may also affect Airflow's reads",
  hint: 'try again later, or raise the quota',
}

/**
 * Explains how Airflow looks up an id. Vault failures are reported in the result instead of being thrown.
 * @throws {CommandError} for invalid arguments.
 */
export async function explainLookUp(hub: OpenHub, name: string, options: LookupOptions): Promise<ExplainedLookUp> {
  if (options.project !== undefined) requireProject(hub.hub, options.project)
  const { kind: given, id } = parseName(name)
  const declared = given ?? entriesWithId(hub.hub, id)[0]?.kind
  if (declared === 'secret')
    throw usageError(
      'Airflow does not look up service secrets',
      `run ${plenum('verify')} to check that the project can read its service secrets`,
    )
  await checkServing(hub, options)
  const evidence = await inSession(hub, options, 'look', async (session): Promise<Evidence> => {
    const asked = await requestOf(session, name, options.project)
    const one = asked.entry ?? asked.near
    const entry = one && { kind: one.kind, id: one.id, project: one.project, isSimilar: asked.entry === undefined }
    return { ...(await examine(session, asked, options)), entry }
  }).catch((error: unknown) =>
    evidenceOfError(hub, error, declared ?? (envVarsNamed(hub.hub, name).length > 0 ? 'env' : 'connection')),
  )
  const { kind, here, steps, workloads } = evidence
  const isUndefined =
    kind !== 'env' && declared === undefined && here.outcome === 'not-found' && !workloads.some(hasValue)
  const unmanaged = isUndefined ? explainUnlisted(hub, name) : undefined
  if (unmanaged !== undefined) {
    const checks = [checkOf(unmanaged, `env:${unmanaged.id}`)]
    return { ok: false, kind: 'env', ...unmanaged, message: null, steps: [], workloads: [], checks }
  }
  const verdict = verdictOf(here, evidence.checks)
  const isAlias = kind === 'env' && envVarsNamed(hub.hub, name).length === 0
  const found = (isAlias && listedFor(hub.hub, name)?.name) || id
  const checks = [checkOf(here, `${kind}:${found}`), ...evidence.checks]
  const message = kind === 'connection' ? `The conn_id \`${id}\` isn't defined` : `Variable ${id} does not exist`
  return {
    ok: verdict.reason === null && lookupsPass(checks, options.strict),
    kind,
    id: found,
    entry: evidence.entry,
    ...verdict,
    message:
      kind !== 'env' && verdict.outcome === 'not-found' && !workloads.some(hasValue) && !evidence.isFatal
        ? message
        : null,
    steps:
      kind === 'env' || here.outcome === 'found' || workloads.length > 0
        ? steps
        : [...steps, ...laterSteps(hub, kind, id)],
    workloads,
    checks,
  }
}

function listedFor(hub: Hub, name: string): DeliveredVar | undefined {
  const { kind, id } = parseName(name)
  return (kind ? [kind] : OBJECT_KINDS).flatMap((one) => envVarDefining(hub, one, id) ?? [])[0]
}

async function requestOf(session: Session, name: string, asProject: string | undefined): Promise<LookupRequest> {
  const { hub, target } = session
  const { kind: given, id } = parseName(name)
  const { entry, variable } = (await resolveName(session, name, 'or-copy')) ?? {}
  if (variable !== undefined) {
    const project = asProject ?? variable.entry.project
    const purpose = isForAirflow(variable) ? readerOfProject(hub, project) : ({ kind: 'project', project } as const)
    const role = roleOf(accessOf(hub, target), purpose)
    return {
      kind: 'env',
      id: variable.name,
      variable,
      entry,
      near: undefined,
      role,
      isKindGiven: true,
      key: fingerprintKey(),
    }
  }
  const listed = listedFor(hub, name)
  if (listed !== undefined && entry?.declared === undefined && !isLive(entry?.stored))
    return requestOf(session, `${ENV_PREFIX}${listed.entry.project}/${listed.name}`, asProject)
  for (const kind of entry?.declared || isLive(entry?.stored) ? [] : given ? [given] : OBJECT_KINDS) {
    const marked = await findBySpelling(session, { kind, id })
    if (marked !== undefined) return { ...(await requestOf(session, `${kind}:${marked.id}`, asProject)), spelling: id }
  }
  const near = entry === undefined ? await nearestTo(session, id) : undefined
  const kind = (given ?? (entry ?? near)?.kind) === 'variable' ? 'variable' : 'connection'
  const project = asProject ?? (entry === undefined ? near?.project : projectReading(hub, entry))
  const role = roleOf(accessOf(hub, target), project === undefined ? centralReader(hub) : readerOfProject(hub, project))
  return { kind, id, entry, near, role, isKindGiven: given !== undefined, key: fingerprintKey() }
}

async function examine(session: Session, asked: LookupRequest, options: LookupOptions): Promise<Evidence> {
  const { kind, role, key, entry } = asked
  const id = asked.spelling ?? asked.id
  const scope = {
    entry: { kind: storedKind(asked), id: entry?.id ?? id },
    project: projectOfRole(role),
    startedAt: Date.now(),
  }
  const isForContainers = containersOf(asked.variable ?? {}).length > 0
  const earlier = await runChecks(session, {
    checks: [
      'role-files',
      'role-secret-id',
      'unfinished',
      'revoked-values',
      ...(isForContainers ? (['service-env', 'container-state'] as const) : []),
    ],
    own: SHOWN_BY_LOOKUPS,
    entry: scope.entry,
    roles: [role],
    readsValues: options.namesOnly !== true,
  })
  // A borrowed secret ID would hide from the next check that the role has none.
  const mayBorrow = !earlier.some(({ code, state }) => code === 'role-secret-id' && state === 'problem')
  const reader = await (options.namesOnly
    ? standInReader(session, role, storedKind(asked), true)
    : roleReaderFor(session, role, storedKind(asked), { mayBorrow, isInDoubt: doubtsSecretId(session, role, earlier) }))
  const trace = await traceLookup(session, reader, asked)
  const { lookup, steps } = trace
  if (kind === 'env' && (lookup === undefined || role.purpose.kind === 'project'))
    return { kind, here: verdictHere(trace, false), isFatal: false, steps, workloads: [], checks: earlier }
  const kinds =
    asked.isKindGiven || entry !== undefined ? [kind] : [kind, ...OBJECT_KINDS.filter((one) => one !== kind)]
  // A team's worker may get a shared entry through the API server, which has another role.
  const isShared = role.purpose.kind === 'team' && entry?.declared && isMeantFor({ kind: 'shared' }, entry.declared)
  const { checks, answers, confirmed } = await consultAirflow(session, {
    ...options,
    ...scope,
    key,
    lookups: lookup === undefined ? [] : [{ ...lookup, id }],
    extraIds: lookup === undefined || isShared ? kinds.map((one) => ({ kind: one, id })) : [],
    rejected: trace.refusal === undefined ? [] : [role],
    earlier,
  })
  const concerned =
    entry === undefined && options.project === undefined ? answers : answers.filter((one) => one.role === role.name)
  if (options.project === undefined && (entry?.copies ?? []).length > 0) checks.push(otherTeams())
  const workloads = sourcesOf(concerned, kinds, id)
  return {
    kind: workloads.find(hasValue)?.kind ?? kind,
    here: verdictHere(trace, confirmed.has(role.name)),
    isFatal:
      (trace.refusal !== undefined && wantsPlenumBackend(session.hub.airflow)) ||
      concerned.some(({ results }) => results.get(`${kind}:${id}`)?.isFatal),
    steps,
    workloads,
    // Without a hub entry to compare with, a probe that passed says nothing about the id.
    checks: checks.filter(({ code, state }) => lookup !== undefined || code !== VERDICT || state !== 'ok'),
  }
}

export function outageEffect({ airflow }: Hub): string {
  return wantsPlenumBackend(airflow) ? 'the task fails' : 'the lookup fails or gets an old value'
}

function evidenceOfError(hub: OpenHub, error: unknown, kind: LookupRequest['kind']): Evidence {
  if (!(error instanceof VaultError) || error.code === 'vault-denied' || error.code === 'vault-bad-request') throw error
  const failed = fails(
    `Plenum's request to Vault failed. If the same happens to Airflow, ${outageEffect(hub.hub)}`,
    describeFailure(error).problems[0]?.hint,
  )
  return {
    kind,
    here: error.code === 'vault-rate-limited' ? RATE_LIMITED : failed,
    isFatal: wantsPlenumBackend(hub.hub.airflow),
    steps: [{ step: 'ask Vault', status: 'failed', text: error.message }],
    workloads: [],
    checks: [notChecked('this machine has no value to compare', 'check again when Vault responds')],
  }
}

function checkOf({ outcome, reason, hint }: Verdict, subject: string): CheckResult {
  const state = outcome === 'unknown' ? 'not-checked' : reason === null ? 'ok' : 'problem'
  return {
    code: 'verify-lookup',
    state,
    subject,
    evidence: THIS_MACHINE,
    message: reason ?? 'the entry is in Vault',
    hint,
  }
}

async function nearestTo(session: Session, id: string): Promise<Entry | undefined> {
  const known = (await readInventory(session)).filter(
    ({ kind, declared, stored }) => kind !== 'secret' && (declared !== undefined || isLive(stored)),
  )
  const [nearest] = nearIds(
    id,
    known.map((one) => one.id),
  )
  return known.find((one) => one.id === id) ?? known.find((one) => one.id === nearest?.id)
}

function laterSteps({ hub, env, files }: OpenHub, kind: ObjectKind, id: string): LookupStep[] {
  const name = kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
  const here = readEnvLayers(hub.envFiles, env, files).get(name) === undefined ? '' : ' (it is set on this machine)'
  return [
    {
      step: 'environment',
      status: 'unchecked',
      text: `cannot check whether ${name} is set in Airflow's environment${here}`,
    },
    { step: 'database', status: 'unchecked', text: "Airflow's database cannot be checked from here" },
  ]
}
