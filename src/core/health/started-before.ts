/** Warns of Airflow containers that started before a developer changed one of their environment variables. */
import { SKIP_VARIABLE } from '../../airflow/env-vars.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import type { Entry } from '../entries/entry.ts'
import { traceOfWrite } from '../entries/writers.ts'
import { mayHaveChanged } from '../replaced/recoverable.ts'
import { componentOf } from '../workloads/containers.ts'
import type { CheckContext } from './context.ts'
import { type Finding, note } from './outcome.ts'

/** Only `plenum verify` sees what a process has. This compares times, so it needs a Vault with the same clock. */
export async function startedBeforeChange(
  { session, states }: CheckContext,
  running: readonly InspectedContainer[],
): Promise<Finding[]> {
  if (session.endpoint.kind === 'remote') return []
  const changes = (await states()).live.flatMap(changesOf)
  const behind = running
    .filter((one) => componentOf(one) !== undefined)
    .flatMap(({ service, startedAt, variables }) => {
      const skipped = variables.get(SKIP_VARIABLE)?.reveal().split(',') ?? []
      return changes.flatMap(({ name, at }) =>
        at > startedAt && !skipped.includes('*') && !skipped.includes(name) ? { service, name } : [],
      )
    })
  if (behind.length === 0) return []
  const names = abridged([...new Set(behind.map(({ name }) => name))], 3)
  const services = [...new Set(behind.map(({ service }) => service))].join(' ')
  return [note(`Airflow started before ${names} changed`, visible(`run \`docker compose restart ${services}\``))]
}

/** The first version does not count if `up` wrote it: Airflow's containers wait for that. */
function changesOf({ declared, stored }: Entry): { readonly name: string; readonly at: number }[] {
  const listed = declared?.envVars?.filter(isForAirflow) ?? []
  if (stored === undefined || listed.length === 0) return []
  return stored.versions.flatMap((one) => {
    const { record } = traceOfWrite(stored, one)
    if (one.version === 1 && record?.via === 'up') return []
    return listed.flatMap(({ name, field }) => (mayHaveChanged(record, field) ? { name, at: one.createdAt } : []))
  })
}
