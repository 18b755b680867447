/** The checks that a probe's answers give besides the verdict on the lookups. Pure. */
import { maskingWarning } from '../../airflow/masking.ts'
import { envVarDefining } from '../../hub/env-vars.ts'
import type { Hub } from '../../hub/index.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { differingFields } from '../verify/digest.ts'
import { type Answered, subjectOf } from './answer.ts'
import { lostOptionCauses } from './causes.ts'
import type { WorkloadAnswer } from './combine.ts'
import { mergeObservations, type Observation } from './observations.ts'
import { usualHint } from './hints.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Deployment = Pick<OpenHub, 'hub' | 'target'>
type Advice = Pick<Observation, 'message' | 'hint'>

const fallbacks = () =>
  ({
    database: {
      message: "Airflow's database has rows with the same IDs",
      hint: usualHint('removeRows'),
    },
    environment: {
      message: 'AIRFLOW_CONN_* or AIRFLOW_VAR_* variables have old values',
      hint: usualHint('removeVariables'),
    },
  }) as const

const listedCopy = (): Advice => ({
  message: 'AIRFLOW_CONN_* or AIRFLOW_VAR_* variables under env_vars differ from the entries that hooks get',
  hint: `store the right value in the variable with ${plenum('set')}, and remove the entry`,
})

/** `--remove-rows` would also delete the rows that users edit. */
const DELETE_IN_AIRFLOW = "delete these rows in Airflow's UI"

/** A row has no date, so nothing shows which side is newer. */
const hiddenRow = (): Advice => ({
  message: "Airflow's database has rows that differ from Vault, and tasks get Vault's values",
  hint: `if the row is right, enter its values with ${plenum('edit ID')}. If Vault is right, remove only the row: \`airflow connections delete ID\` or \`airflow variables delete ID\``,
})

export function adviceChecks(deployment: Deployment, answers: readonly WorkloadAnswer[]): CheckResult[] {
  // The workloads share one database, but only the API server compares the undeclared rows.
  const hidden = new Set(answers.flatMap(({ hiddenRows = [] }) => hiddenRows))
  const showsVault = answers.some(({ writer }) => writer?.pages === 'vault')
  return mergeObservations(answers.flatMap((answer) => adviceFor(deployment, answer, hidden, showsVault)))
}

function adviceFor(
  { hub, target }: Deployment,
  answer: WorkloadAnswer,
  hidden: ReadonlySet<string>,
  showsVault: boolean,
): Observation[] {
  const { workload, airflow, provider = 'none', databaseError, lookups, results } = answer
  const found: Observation[] = []
  const warn = (code: string, advice: Pick<Observation, 'message' | 'hint' | 'subject'>): void =>
    void found.push({ code, state: 'warning', workload, ...advice })
  for (const { message, hint } of lostOptionCauses(answer))
    found.push({ code: 'airflow-option', state: 'problem', workload, message, hint })
  const when = answer.backend.isGuarded ? 'if the entry is removed from Vault' : 'whenever Vault is unavailable'
  if (answer.hiddenRows?.length) for (const subject of hidden) warn('airflow-fallback', { ...hiddenRow(), subject })
  for (const lookup of lookups) {
    const subject = subjectOf(lookup)
    const { source, fallback, digests = {}, inEnvironment = digests } = results.get(subject) ?? {}
    // An equal row is what lets users edit the connection in Airflow.
    const isWanted = target.airflowWrites === true && lookup.kind === 'connection' && lookup.external
    if (source !== 'vault' || fallback === undefined || (fallback === 'database' && (isWanted || hidden.has(subject))))
      continue
    if (fallback === 'environment' && envVarDefining(hub, lookup.kind, lookup.id) !== undefined) {
      if (differingFields(inEnvironment, digests).length > 0) warn('airflow-fallback', { ...listedCopy(), subject })
      continue
    }
    const { message, hint } = fallbacks()[fallback]
    const fix = fallback === 'database' && target.airflowWrites === true && !showsVault ? DELETE_IN_AIRFLOW : hint
    warn('airflow-fallback', { message: `${message}, which tasks get ${when}`, hint: fix, subject })
  }
  for (const subject of new Set(answer.teamRows))
    warn('airflow-fallback', {
      ...fallbacks().database,
      message: "Airflow's database has rows of a team's entries, which the other teams can read",
      subject,
    })
  if (databaseError !== undefined)
    warn('airflow-database', {
      message: `could not look for rows in Airflow's database (${databaseError})`,
      hint: 'run `airflow db check` there',
    })
  const unsaved = writerProblem(target, answer)
  if (unsaved !== undefined) found.push({ code: 'airflow-writer', state: 'problem', workload, ...unsaved })
  if (answer.writer?.pages !== undefined)
    found.push({ code: 'airflow-pages', workload, ...pageAdvice()[answer.writer.pages] })
  const unguarded = guardFinding(hub, answer)
  if (unguarded !== undefined) found.push({ code: 'airflow-backend', workload, ...unguarded })
  const masking = maskingWarning(airflow)
  if (masking !== undefined) warn('airflow-masking', masking)
  if (!hasDeclaredVersions(hub, answer))
    warn('airflow-version', {
      message: `found Airflow ${airflow} and provider ${provider}, but plenum.yaml declares ${hub.airflow.version} and ${hub.airflow.provider}`,
      hint: 'update airflow.version and airflow.provider in plenum.yaml',
    })
  return found
}

const ONLY_ROWS = "Airflow's Connections and Variables pages list only its database"
const SAVES = 'A saved connection reaches Vault, and a save that Vault would hide is refused'

const pageAdvice = () =>
  ({
    vault: { state: 'ok', message: "Airflow's Connections and Variables pages show and edit Vault", hint: null },
    version: { state: 'ok', message: `${ONLY_ROWS} before Airflow 3.3. ${SAVES}`, hint: null },
    'multi-team': { state: 'ok', message: `${ONLY_ROWS} with core.multi_team. ${SAVES}`, hint: null },
    internals: {
      state: 'warning',
      message: `${ONLY_ROWS}, because Plenum does not know this version's routes. ${SAVES}`,
      hint: "upgrade Plenum. The API server's log has the error",
    },
    files: {
      state: 'warning',
      message: `${ONLY_ROWS}, because its files are from an earlier Plenum release`,
      hint: usualHint('deliverWriter'),
    },
    policy: {
      state: 'warning',
      message: `${ONLY_ROWS}, because role airflow-writer may not list entries. ${SAVES}`,
      hint: `run ${plenum('apply')} with the \`operator\` role`,
    },
  }) as const

const UNSAVED = 'connections that are saved in Airflow cannot reach Vault'

function writerProblem({ airflowWrites }: Deployment['target'], { writer }: Answered): Advice | undefined {
  if (writer?.state === 'exposed')
    return {
      message: 'DAG code can read the login that writes connections to Vault',
      hint: `run ${plenum('adopt --allow-dirty')} and \`docker compose up -d\`, then replace the login with ${plenum('revoke role:airflow-writer')}`,
    }
  if (writer?.state === 'no-login')
    return { message: `${UNSAVED}, because this container lacks the writing login`, hint: usualHint('deliverWriter') }
  if (writer?.state === 'off' && airflowWrites === true)
    return { message: `${UNSAVED}, despite airflow_writes`, hint: usualHint('deliverWriter') }
  if (writer?.failure === undefined) return undefined
  return {
    message: `${UNSAVED}, because role airflow-writer cannot use Vault (${writer.failure.cause})`,
    hint: usualHint('writerLogin'),
  }
}

const UNGUARDED = 'so tasks get old values or defaults while Vault is unavailable'

function guardFinding(
  hub: Hub,
  { airflow, backend, results }: Answered,
): (Advice & Pick<Observation, 'state'>) | undefined {
  if (backend.isGuarded === false)
    return {
      state: 'warning',
      message: `Airflow ${airflow} ignores the errors of Plenum's secrets backend, ${UNGUARDED}`,
      hint: 'upgrade Plenum, or use a version of Airflow that docs/reference/secrets-backend.md lists',
    }
  // A worker without a backend is unguarded too, although it gets Vault's values from the API server.
  const readsVault = backend.isVault || [...results.values()].some(({ source }) => source === 'vault')
  if (backend.isGuarded || !readsVault || hub.airflow.backend === 'provider') return undefined
  return {
    state: 'problem',
    message: `Airflow does not use Plenum's secrets backend, ${UNGUARDED}`,
    hint: usualHint('backend'),
  }
}

/** A declared `4.8` matches every 4.8.x, and `3.3.2` matches a vendor's `3.3.2+astro.1`. */
export function hasDeclaredVersions(hub: Hub, { airflow, provider }: Pick<Answered, 'airflow' | 'provider'>): boolean {
  const matches = (version: string, declared: string): boolean =>
    `${version.replace('+', '.')}.`.startsWith(`${declared}.`)
  return matches(airflow, hub.airflow.version) && (provider === undefined || matches(provider, hub.airflow.provider))
}
