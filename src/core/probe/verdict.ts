/** Decides whether Airflow gets Vault's current values from Vault. Pure. */
import { plural } from '../../base/text/plural.ts'
import {
  accessOf,
  attachPolicyHint,
  hasExternalLogin,
  type HubRole,
  isRoleInUse,
  lookupFoldersOf,
} from '../../hub/index.ts'
import { type CheckResult, NOT_ASKED, VERDICT } from '../../hub/formats/check-result.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { differingFields } from '../verify/digest.ts'
import type { LookupFinding } from '../verify/findings.ts'
import type { Obstacle } from '../workloads/workload.ts'
import { type LookupResult, type Source, subjectOf } from './answer.ts'
import { type Cause, causesOf, explainFailure } from './causes.ts'
import type { Probed, WorkloadAnswer } from './combine.ts'
import { mergeObservations, type Observation } from './observations.ts'
import { usualHint, restartHint } from './hints.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Deployment = Pick<OpenHub, 'hub' | 'target'>
type Verdict = Pick<CheckResult, 'state' | 'cause' | 'message' | 'hint'>

const noEntry = (): Cause => ({
  message: 'Vault has no usable entry',
  hint: `give it a value in Vault; ${plenum('history')} shows whether it was removed or revoked`,
})
const printedSettings = (): string => `the settings that ${plenum('airflow config')} prints`
const compareHint = (): string => `compare Airflow's settings with ${printedSettings()} for this environment`

export function notChecked(cause: string, hint: string): CheckResult {
  return {
    code: VERDICT,
    state: 'not-checked',
    subject: null,
    evidence: null,
    message: `${NOT_ASKED}: ${cause}`,
    hint,
  }
}

export function checkOfObstacle({ message, hint, workload }: Obstacle): CheckResult {
  return { ...notChecked(message, hint), ...(workload !== undefined && { workloads: [workload] }) }
}

export function lookupChecks(
  hub: Deployment,
  lookups: readonly LookupFinding[],
  probed: readonly Probed[],
  answers: readonly WorkloadAnswer[],
): CheckResult[] {
  const observations = [
    ...probed.flatMap(startupProblems),
    ...answers
      .filter((answer) => lookups.length === 0 || answer.lookups.length > 0)
      .flatMap((answer) => {
        const role = probed.find((one) => one.role.name === answer.role)?.role
        return role === undefined || servesNoTask(answer, answers) ? [] : judgeWorkload(hub, role, answer)
      }),
  ]
  const unasked = probed.flatMap(({ workload, answer }) =>
    answer.kind === 'unasked' ? { ...answer.obstacle, workload: workload.name } : [],
  )
  // A team that reads only shared entries needs no workers of its own: its tasks run with the central role.
  const central = probed.filter(({ role }) => role.purpose.kind === 'shared').flatMap((one) => one.lookups)
  const shared = new Set(central.map(({ kind, id }) => `${kind}:${id}`))
  const roles = new Set(lookups.flatMap(({ kind, id, role }) => (shared.has(`${kind}:${id}`) ? [] : (role ?? []))))
  const unused = accessOf(hub.hub, hub.target).roles.filter((role) => !isRoleInUse(hub.hub, role))
  const known = new Set([...probed.map(({ role }) => role), ...unused].map(({ name }) => name))
  const absent = [...roles].filter((name) => !known.has(name))
  return [
    ...mergeObservations(observations),
    ...unasked.map(checkOfObstacle),
    ...absent.map((role) => ({
      ...notChecked(
        `found no workload that uses role ${role}`,
        `start that role's workers, or run the DAG that ${plenum('airflow dag')} prints on them`,
      ),
      subject: role,
    })),
  ]
}

function startupProblems({ workload: { name }, answer }: Probed): Observation[] {
  if (answer.kind !== 'broken') return []
  const { message: cause, hint } = explainFailure(answer.failure, answer.kwargsFrom)
  // These may be faults of the way in, such as another user or interpreter than Airflow's.
  const isUnasked = answer.failure.cause === 'no-airflow' || answer.failure.cause === 'startup'
  const { state, message } = isUnasked
    ? notChecked(cause, hint)
    : problem(`Airflow cannot read from Vault: ${cause}`, hint)
  return [{ code: VERDICT, workload: name, state, message, hint }]
}

/** A server needs no backend if the workers have their own. What tasks still get from it is judged with the workers. */
function servesNoTask({ component, backend }: WorkloadAnswer, answers: readonly WorkloadAnswer[]): boolean {
  const own = answers.filter((one) => one.backend.isForWorkers && one.lookups.length > 0)
  return backend.name === undefined && component === 'api-server' && own.length > 0
}

function judgeWorkload(hub: Deployment, role: HubRole, answer: WorkloadAnswer): Observation[] {
  const { workload, lookups, results, changedFiles } = answer
  const observe = ({ state, cause, message, hint }: Verdict): Observation => ({
    code: VERDICT,
    workload,
    state,
    cause,
    message,
    hint,
  })
  const found: Observation[] = lookups.flatMap((lookup) => {
    const subject = subjectOf(lookup)
    const result = results.get(subject)
    if (result === undefined) throw new Error(`the probe's answer lacks ${subject}`)
    if (result.delivery === 'skipped') return []
    const verdict =
      result.source === 'vault'
        ? (judgeValue(hub, role, lookup, result) ?? RUNNING[result.delivery ?? ''])
        : (judgeKept(hub, lookup, result) ?? judgeMiss(lookup, result, answer))
    return verdict === undefined ? [] : [{ ...observe(verdict), subject }]
  })
  if (found.some(({ state }) => state !== 'warning')) return found
  if (changedFiles.length > 0) {
    const cause = `${changedFiles.join(', ')} changed after Airflow started. The new settings work, but running processes keep the old ones`
    return [...found, observe(notChecked(cause, 'restart Airflow, then check again'))]
  }
  return [...found, observe({ state: 'ok', message: successMessage(answer), hint: null })]
}

/** What the running processes have, if a new one gets Vault's value. */
const RUNNING: Readonly<Record<string, Verdict>> = {
  old: problem('a running Airflow process has an old value, or none', restartHint()),
  unseen: notChecked(
    'a running Airflow process does not show its environment variables',
    'check again once it has started. If it has, restart it, and make sure that its start script keeps PYTHONPATH',
  ),
}

function successMessage({ airflow, lookups: all, results }: WorkloadAnswer): string {
  const lookups = all.filter((one) =>
    [results.get(subjectOf(one))].some((it) => it?.delivery !== 'skipped' && it?.source === 'vault'),
  )
  if (lookups.length === 0) return `Airflow ${airflow} answered, and has no declared entry to read`
  const uncompared = lookups.filter(({ outcome }) => outcome.kind !== 'resolved').length
  const note =
    uncompared === 0
      ? ''
      : ` (for ${uncompared}, the address and path were compared but not the value, which this machine could not read)`
  return `Airflow ${airflow} reads ${plural(lookups.length, 'entry', 'entries')} from Vault${note}`
}

/** Judges a value that came from a Vault, which may be another environment's. */
function judgeValue(
  { hub, target }: Deployment,
  role: HubRole,
  lookup: LookupFinding,
  { digests, read, failure }: LookupResult,
): Verdict | undefined {
  const { kind, id, request, outcome } = lookup
  const purposes = [role.purpose, ...(hub.teams === undefined ? [] : [{ kind: 'shared' } as const])]
  const folders =
    kind === 'option' || kind === 'env' ? [] : purposes.flatMap((purpose) => lookupFoldersOf(hub, purpose, kind))
  const paths = [request, ...folders.map((folder) => `${hub.vault.mount}/data/${folder}/${id}`)]
  const path = paths.find((one) => `/${read?.path}`.endsWith(`/${one}`))
  if (read !== undefined && path === undefined)
    return problem(
      `Airflow reads from ${read.path.replace(/[^/]*$/, '')}, which is not this environment's folder`,
      compareHint(),
    )
  const vault = read === undefined ? 'Vault' : `Vault at ${read.address}`
  if (outcome.kind === 'missing')
    return problem(`Airflow gets a value from ${vault} that this environment does not have`, compareHint())
  if (outcome.kind === 'denied' && hasExternalLogin(role)) {
    const message = `Airflow reads from ${vault} what policy ${role.name} denies, so its login lacks that policy`
    return { ...problem(message, attachPolicyHint(role)), cause: 'no-policy' }
  }
  if (outcome.kind === 'resolved') {
    const fields = differingFields(outcome.digests, digests)
    if (fields.length > 0)
      return problem(
        `what Airflow gets from ${vault} differs from the current entry in ${fields.join(', ')}`,
        `${compareHint()}. If Airflow reads through an agent, check again after its cache expires`,
      )
  } else if (read === undefined || !isOwnVault(target, read.address, read.path.slice(0, -`/${path}`.length))) {
    return notChecked(
      `Airflow reads from ${vault}, but plenum.yaml does not name that address and namespace, and this machine has no value to compare`,
      "set airflow_address in plenum.yaml, or verify on a machine that has the role's credentials",
    )
  }
  if (failure === undefined) return undefined
  const { message, hint } = explainFailure(failure)
  // Each task's rejected login counts towards a lockout of the role, which the API server may use too.
  const state = failure.cause === 'login' ? 'problem' : 'warning'
  return { state, message: `tasks get Vault's value only through the API server: ${message}`, hint }
}

function isOwnVault(target: Deployment['target'], address: string, namespace: string): boolean {
  if (Object.values(target.agent?.ports ?? {}).some((port) => address === `http://127.0.0.1:${port}`)) return true
  if (target.kind !== 'remote') return false
  const trim = (text = ''): string => text.replaceAll(/^\/+|\/+$/g, '')
  return (
    trim(target.namespace) === namespace && [target.address, target.airflowAddress].some((one) => trim(one) === address)
  )
}

export const EFFECTS: Readonly<Record<Exclude<Source, 'vault'>, string>> = {
  environment: 'Airflow uses an environment variable instead of Vault',
  database: 'Airflow uses its database instead of Vault',
  other: 'Airflow uses another source instead of Vault',
  none: 'Airflow finds no value',
}

/** Until a chart's old values are removed, its variables take precedence over the options in Vault. */
function judgeKept(
  { target }: Deployment,
  { kind, outcome }: LookupFinding,
  result: LookupResult,
): Verdict | undefined {
  if (!target.keepsOldValues || kind !== 'option' || result.source !== 'environment') return undefined
  if (outcome.kind !== 'resolved' || differingFields(outcome.digests, result.digests).length > 0) return undefined
  const hint = `run ${plenum('adopt --remove-old')}, then upgrade the release`
  return { state: 'warning', message: `${EFFECTS.environment}, with the same value`, hint }
}

function judgeMiss(lookup: LookupFinding, result: LookupResult, answer: WorkloadAnswer): Verdict {
  if (result.asksApiServer && result.failure === undefined)
    return notChecked(
      'the worker leaves lookups to the API server, which could not be asked',
      `start the API server and include it in airflow_location, or run the DAG that ${plenum('airflow dag')} prints`,
    )
  const cause = causeOfMiss(lookup, result, answer)
  const ofNew = result.isFatal ? 'the lookup fails in Airflow' : EFFECTS[result.source as keyof typeof EFFECTS]
  const effect =
    result.delivery === 'old' ? 'a running Airflow process keeps its value, but a new one gets none' : ofNew
  return {
    ...problem(`${effect}: ${cause.message}`, cause.hint),
    cause: cause.message === noEntry().message ? 'no-entry' : undefined,
  }
}

function causeOfMiss(
  { kind, outcome }: LookupFinding,
  { failure, delivery }: LookupResult,
  { backend, provider }: WorkloadAnswer,
): Cause {
  const [setting] = causesOf(backend, printedSettings())
  if (failure !== undefined) {
    const cause = explainFailure(failure, backend.kwargsFrom)
    const isProxied = setting !== undefined && backend.proxy !== undefined && failure.address !== undefined
    return isProxied
      ? { message: `${cause.message}, and ${setting.message}`, hint: `${setting.hint}, or ${cause.hint}` }
      : cause
  }
  if (!backend.isVault && setting !== undefined)
    return provider === undefined
      ? { ...setting, message: `${setting.message}, and the HashiCorp provider is not installed` }
      : setting
  if (delivery === 'unloaded')
    return {
      message: 'Airflow did not load the module that sets the variables under env_vars',
      hint: usualHint('unloaded'),
    }
  if (delivery === 'unlisted')
    return {
      message: 'the list of env_vars that Airflow reads lacks this name',
      hint: usualHint('unlisted'),
    }
  if (outcome.kind === 'missing' || outcome.kind === 'lost') return noEntry()
  if (kind === 'option')
    return {
      message: "the option's `_secret` setting is missing, overridden or wrong",
      hint: `remove any plain setting of the option, even an empty one in an env file, and ${compareHint()}`,
    }
  return {
    message: `Vault at ${backend.host} has no entry at the backend's paths`,
    hint: `${compareHint()}. If Airflow reads through an agent, restart Airflow after that cache expires`,
  }
}

function problem(message: string, hint: string): Verdict {
  return { state: 'problem', message, hint }
}
