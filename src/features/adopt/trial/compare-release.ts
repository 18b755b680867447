/** The comparison before a release's pods first get an entry or an environment variable from Vault. */
import { fingerprintKey, type Sensitive } from '../../../base/sensitive/index.ts'
import type { Plan } from '../../../core/plan/index.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { askForValues, type Question } from '../../../core/switch-over/ask-airflow.ts'
import {
  compareValues,
  type CurrentValue,
  type Gap,
  nameOf,
  type Today,
  type VaultValue,
} from '../../../core/switch-over/compare.ts'
import { type VariableSet, withVariables } from '../../../core/switch-over/in-variables.ts'
import { type Choices, requireSameValues, type SwitchOptions } from '../../../core/switch-over/require-same.ts'
import { type Digesting, digestingFor, digestsOfData, readHubValues } from '../../../core/switch-over/vault-values.ts'
import { resultOf } from '../../../sources/clean-up/index.ts'
import type { Planned } from '../plan/plan.ts'
import type { LiveRelease } from '../survey/live-release.ts'
import { envVarsOf } from '../../../hub/env-vars.ts'
import { isDelivered } from '../chart/move-keys.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const choices = (): Choices => ({
  code: 'adopt-not-in-vault',
  keep: `run this command again with --overwrite. A value that is not in the values files or the database needs ${plenum('set')}`,
  accept: 'run this command again with --accept-vault',
})

const WITHOUT_KUBECTL: Gap = {
  message: 'the running pods, their Secrets and their database',
  hint: 'if the release is installed, pass --kubectl',
  isBlocking: false,
}

/**
 * `changes` are what adopt is about to write. The pods keep their options for now, so those do not count.
 * @throws {CommandError | VaultError}
 */
export async function requireReleaseUnchanged(
  planned: Planned,
  changes: Plan['changes'],
  options: SwitchOptions & OperationOptions & { readonly dryRun?: boolean | undefined },
): Promise<void> {
  const { hub, survey, opened, connection, refusal, before, project, packaging, env } = planned
  const isFirst = before.some(({ readsHub }) => !readsHub)
  const variables = envVarsOf(hub.hub, { kind: 'airflow' }).flatMap(({ name }) =>
    packaging.file === undefined || isDelivered(project, survey, name) ? [] : name,
  )
  if (survey.release === undefined || (connection ?? refusal) === undefined || !(isFirst || variables.length > 0))
    return
  const { observer, signal } = options
  const digesting = digestingFor(hub.hub, fingerprintKey())
  const all = await withVault({
    hub,
    observer,
    signal,
    readOnly: true,
    work: (_, client) => readHubValues(hub, { client, signal }, digesting.key),
  })
  const stored = all.filter(({ kind, id, service, digests }) =>
    kind === 'env'
      ? service === undefined && variables.includes(id)
      : isFirst && kind !== 'option' && digests !== undefined,
  )
  // The plan has compared what this run imports.
  if (stored.length === 0) return
  const addresses = new Set<string>(changes.map(({ address }) => address))
  const written = opened.selection.entries.flatMap(({ kind, id, data }): VaultValue | [] =>
    isFirst && kind !== 'secret' && addresses.has(`${kind}:${id}`)
      ? { kind, id, digests: digestsOfData({ kind, id }, data, digesting) }
      : [],
  )
  const keys = env.moves.flatMap(({ name: id, value }): VaultValue | [] => {
    const data = value.map((text) => ({ value: text }))
    return variables.includes(id)
      ? { kind: 'env', id, digests: digestsOfData({ kind: 'env', id }, data, digesting) }
      : []
  })
  const names = [...new Map([...stored, ...written, ...keys].map((one) => [nameOf(one), one])).values()]
  // A dry run does not load Airflow. The plan still has the pods' variables and rows.
  const today =
    survey.live === undefined || options.dryRun === true
      ? inPlan(planned, names, digesting)
      : await inPods(survey.live, { key: digesting.key, names }, options)
  // A connected release already reads its entries from this Vault.
  const ofVariables = {
    values: today.values.filter(({ kind }) => kind === 'env'),
    gaps: today.gaps.filter((one) => one.isBlocking || one === WITHOUT_KUBECTL),
  }
  const comparison = compareValues(isFirst ? today : ofVariables, names)
  // Adopt has another reason not to connect the pods, and says what to do about it.
  if (connection !== undefined || comparison.changed.length > 0) requireSameValues(comparison, choices(), options)
}

async function inPods(
  { scheduler, variables }: LiveRelease,
  question: Question,
  options: OperationOptions,
): Promise<Today> {
  const { values, gaps } = await askForValues([scheduler], question, { ...options, isRunning: true })
  const fromBackend = values.filter(({ source }) => source === 'backend')
  const inOthers = [...variables].flatMap(
    ([where, own]) => withVariables({ values: fromBackend, gaps }, [variableSet(where, own)], question).values,
  )
  return { values: [...values, ...inOthers], gaps }
}

function inPlan({ before, survey }: Planned, names: readonly VaultValue[], digesting: Digesting): Today {
  const values = before.flatMap((process) =>
    names.flatMap(({ kind, id }): CurrentValue | [] => {
      const result = kind === 'connection' || kind === 'variable' ? resultOf(process, { kind, id }) : undefined
      // The files do not show another backend's values.
      const digests =
        result && result.from !== 'Vault' ? digestsOfData({ kind, id }, result.data, digesting) : undefined
      return digests === undefined ? [] : { kind, id, digests, source: 'environment', where: process.name }
    }),
  )
  const gaps = survey.live === undefined ? [WITHOUT_KUBECTL] : []
  const sets = [...(survey.live?.variables ?? []), ...before.map((one) => [one.name, one.environment] as const)]
  const question = { key: digesting.key, names: names.filter(({ kind }) => kind === 'env') }
  return withVariables(
    { values, gaps },
    sets.map(([where, own]) => variableSet(where, own)),
    question,
  )
}

/** Only a pod shows the content of a key file. */
function variableSet(where: string, own: ReadonlyMap<string, Sensitive<string>>): VariableSet {
  return { where, get: (variable, { isFile }) => (isFile === true ? undefined : own.get(variable)) }
}
