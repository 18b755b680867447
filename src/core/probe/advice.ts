/** The checks that a probe's answers give besides the verdict on the lookups. Pure. */
import { maskingWarning } from '../../airflow/masking.ts'
import { wantsPlenumBackend } from '../../airflow/settings.ts'
import { hasPage } from '../../hub/access/page-policy.ts'
import { visible } from '../../base/sensitive/index.ts'
import { envVarDefining } from '../../hub/env-vars.ts'
import type { Hub } from '../../hub/index.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { readListed } from '../../hub/alerts.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { differingFields } from '../verify/digest.ts'
import { type Answered, subjectOf } from './answer.ts'
import { lostOptionCauses } from './causes.ts'
import type { WorkloadAnswer } from './combine.ts'
import { mergeObservations, type Observation } from './observations.ts'
import { usualHint } from './hints.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Deployment = Pick<OpenHub, 'hub' | 'target'>
type Fault = Readonly<Record<'message' | 'hint', string>>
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
  hint: `if the row is right, enter its values with ${plenum('edit ID')}. If Vault is right, remove only the row: \`airflow connections delete ID\` or \`airflow variables delete ID\`. Keep a row that a DAG finds through Variable.keys`,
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
  const unsaved = writerProblem({ hub, target }, answer)
  if (unsaved !== undefined) found.push({ code: 'airflow-writer', state: 'problem', workload, ...unsaved })
  const pages = pageAdvice({ hub, target }, answer)
  if (pages !== undefined) found.push({ code: 'airflow-pages', workload, ...pages })
  const unguarded = guardFinding(hub, answer)
  if (unguarded !== undefined) found.push({ code: 'airflow-backend', workload, ...unguarded })
  for (const { kind, id } of (answer.oldAlertCopies ?? []).map(readListed))
    found.push({
      code: 'airflow-old-connection',
      state: 'problem',
      workload,
      message: `Airflow started before ${kind} ${visible(id)} changed, and keeps the old one for alerts, DAG bundles and remote logging`,
      hint: 'restart Airflow',
    })
  const masking = maskingWarning(airflow)
  if (masking !== undefined) warn('airflow-masking', masking)
  if (!hasDeclaredVersions(hub, answer))
    warn('airflow-version', {
      message: `found Airflow ${airflow} and provider ${provider}, but plenum.yaml declares ${hub.airflow.version} and ${hub.airflow.provider}`,
      hint: 'update airflow.version and airflow.provider in plenum.yaml',
    })
  return found
}

const PAGES = "Airflow's Connections and Variables pages"

function pageAdvice(
  { hub, target }: Deployment,
  { writer }: Answered,
): (Advice & Pick<Observation, 'state'>) | undefined {
  const saves = writer?.state === 'on'
  const onlyRows = (state: 'ok' | 'warning', why: string, hint: string | null = null) => ({
    state,
    message: `${PAGES} list only its database ${why}${saves ? '. A saved connection reaches Vault' : ''}`,
    hint,
  })
  switch (writer?.pages) {
    case undefined:
      return undefined
    case 'vault': {
      const edited = target.airflowWritesVariables === true ? '' : ', but only its connections'
      return {
        state: 'ok',
        message: `${PAGES} show Vault${saves ? ` and edit it${edited}` : ', read-only'}`,
        hint: null,
      }
    }
    case 'version':
      return onlyRows('ok', 'before Airflow 3.3')
    case 'multi-team':
      return onlyRows('ok', 'with core.multi_team')
    case 'internals':
      return onlyRows(
        'warning',
        "because Plenum does not know this version's routes",
        "upgrade Plenum. The API server's log has the error",
      )
    case 'login':
      return { state: 'problem', ...viewerFault() }
    case 'files':
    case 'no-role':
      if (!wantsPlenumBackend(hub.airflow)) return undefined
      // The wheel may be all that Airflow has of Plenum.
      return writer.pages === 'files' && hasPage(hub, target) && hub.airflow.backend === 'plenum'
        ? onlyRows('warning', "because it lacks this release's plugin", usualHint('deliverWriter'))
        : onlyRows('ok', 'because this set-up cannot deliver the login of role airflow-page')
  }
}

const joinAsServer = (): string =>
  `give the API server a Unix user of its own, join again with ${plenum('credentials join --api-user USER')}, and restart it`

const UNSAVED = 'connections that are saved in Airflow cannot reach Vault'

function writerProblem({ hub, target }: Deployment, answer: Answered): Advice | undefined {
  if (answer.writer?.state !== 'off' || target.airflowWrites !== true) return writerFault(answer)
  const isOnHost = target.kind === 'remote' && hub.airflow.compose !== true && target.chartValues === undefined
  return { message: `${UNSAVED}, despite airflow_writes`, hint: isOnHost ? joinAsServer() : usualHint('deliverWriter') }
}

/** The faults that show without plenum.yaml, so that a joined host can report them too. */
export function pluginFaults(answer: Answered): Fault[] {
  return [writerFault(answer) ?? [], answer.writer?.pages === 'login' ? viewerFault() : []].flat()
}

const viewerFault = (): Fault => ({
  message: `${PAGES} show an error, because role airflow-page has no login there, or may not list entries`,
  hint: usualHint('writerLogin'),
})

function writerFault({ writer }: Answered): Fault | undefined {
  if (writer?.state === 'exposed')
    return {
      message: 'DAG code can read the login that writes connections to Vault',
      hint: `under Compose, run ${plenum('adopt --allow-dirty')} and \`docker compose up -d\`. On a host, run only the API server as its user. Then replace the login with ${plenum('revoke role:airflow-writer')}`,
    }
  if (writer?.state === 'no-login')
    return { message: `${UNSAVED}, because the API server lacks the writing login`, hint: usualHint('deliverWriter') }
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
