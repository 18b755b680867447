/** Notes and remaining steps for the user after a chart's values have been connected to Vault. Pure. */
import type { Json } from '../../../base/sensitive/index.ts'
import { textAt } from '../../../core/kubernetes/chart.ts'
import { isLoopback } from '../../../core/runtime/endpoint.ts'
import { valueAt } from '../../../hub/value.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { isSelected } from '../../../sources/read/candidate.ts'
import type { ReleaseFacts } from '../survey/chart-names.ts'
import { teamSteps, type WiredTeams } from './chart-team-steps.ts'
import { type Item, rerunAdopt, someOf } from '../model/step.ts'
import { envVarDefining } from '../../../hub/env-vars.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

interface Wired extends WiredTeams {
  readonly facts: ReleaseFacts
  /** The names of the running pods' variables, if they were read. */
  readonly inPods: readonly string[] | undefined
  readonly except: readonly string[]
  /** The project for entries that belong to no team. */
  readonly holding: string
}

export function chartSteps(wired: Wired): Item[] {
  return [...address(wired), ...variables(wired), ...wheel(wired), ...teamSteps(wired)]
}

function* address({ hub: { target } }: Wired): Generator<Item> {
  if (target.kind === 'remote' && target.airflowAddress === undefined && isLoopback(target.address))
    yield [
      'left',
      'wiring',
      `Pods cannot reach ${target.address}, so do not upgrade the release yet. Specify a Vault address that they can reach`,
      rerunAdopt('--airflow-address URL'),
    ]
}

function* wheel({ hub: { hub, target }, inPods }: Wired): Generator<Item> {
  if (hub.airflow.backend === 'wheel' && target.chartValues === undefined && inPods === undefined)
    yield [
      'notes',
      'wiring',
      "Airflow does not start unless its image has Plenum's wheel. To check that, run",
      rerunAdopt('--kubectl'),
    ]
}

/** Returns the connections and variables that the values pass to the workers as environment variables. */
export function variablesInValues(values: Json, except: readonly string[]): { kind: string; id: string }[] {
  const places = [['env'], ['secret'], ['extraEnv'], ['extraSecrets'], ['workers', 'env'], ['workers', 'celery', 'env']]
  // Skips comments, and the keys that were emptied.
  const text = JSON.stringify(places.map((keys) => valueAt(values, keys))).replaceAll(/#.*?(?:\\n|")|\w+: ''/g, '')
  return [...new Set(text.match(/AIRFLOW_(?:CONN|VAR)_\w+/g))]
    .flatMap((name) => objectOfName(name) ?? [])
    .filter(({ kind, id }) => isSelected([id, id.toUpperCase()], kind, { only: [], except }))
}

/**
 * Reports connections and variables that pods still receive as environment variables, including from Secrets that exist
 * only in the cluster.
 */
function* variables({ hub: open, release: { values }, facts, except, holding, inPods }: Wired): Generator<Item> {
  const declared = new Set(open.hub.entries.map(caselessKey))
  const deployed = { env: inPods?.filter((name) => name !== 'AIRFLOW_CONN_AIRFLOW_DB') ?? [] }
  const hasOthers = inPods === undefined && /^[^#]*secretRef/m.test(textAt(values, ['extraEnvFrom']) ?? '')
  const unknown = [
    ...[values, deployed]
      .flatMap((one) => variablesInValues(one, except))
      .flatMap((one) => (declared.has(caselessKey(one)) || envVarDefining(open.hub, one.kind, one.id) ? [] : one.id)),
    ...(hasOthers ? ['anything set through extraEnvFrom'] : []),
  ]
  if (unknown.length > 0)
    yield [
      'notes',
      'value',
      `Not in Vault: ${someOf(unknown)}. Ordinary settings can stay. If any is a secret in a Kubernetes Secret, import it`,
      `kubectl -n ${facts.namespace} get deployment,statefulset,secret -o yaml | ${commandLine(`import helm - --holding ${holding} --except 'name:*' --yes`, open.environment)}`,
      rerunAdopt(),
    ]
}
