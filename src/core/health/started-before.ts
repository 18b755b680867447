/** Warns of Airflow containers that started before a developer changed one of their environment variables. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { ENV_VARS_LIST, SKIP_VARIABLE } from '../../airflow/env-vars.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import type { Entry } from '../entries/entry.ts'
import { firstWrite, traceOfWrite } from '../entries/writers.ts'
import { mayHaveChanged } from '../../hub/formats/change-records.ts'
import { MOUNTED } from '../runtime/credential-files.ts'
import { isReadable } from '../runtime/role-files.ts'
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
    .flatMap((container) => {
      const { service, startedAt, variables } = container
      const skipped = variables.get(SKIP_VARIABLE)?.reveal().split(',') ?? []
      if (skipped.includes('*')) return []
      const changed = changes.filter(({ name, at }) => at > startedAt && !skipped.includes(name))
      if (changed.length === 0 && hasNewerList(container)) return { service, name: 'env_vars' }
      return changed.map(({ name }) => ({ service, name }))
    })
  if (behind.length === 0) return []
  const names = abridged([...new Set(behind.map(({ name }) => name))], 3)
  const services = [...new Set(behind.map(({ service }) => service))].join(' ')
  // A restart keeps a container's mounts, and one from before the adoption lacks the credential folder. It may also have
  // the only copy of a Fernet key, so replacing it must not come before a step that adopt has left.
  const hasFolder = running.some(({ mounts }) => mounts.some(({ target }) => target === MOUNTED.target))
  const hint = hasFolder
    ? `run \`docker compose restart ${services}\``
    : `its containers are not connected yet: run ${plenum('adopt --allow-dirty')}, and follow its steps`
  return [note(`Airflow started before ${names} changed`, visible(hint))]
}

/** Another branch changes the list, but no value. A container that started before its folder was filled has waited. */
function hasNewerList({ mounts, startedAt }: InspectedContainer): boolean {
  const folder = mounts.find(({ target }) => target === MOUNTED.target)?.source
  if (folder === undefined) return false
  const isNewer = (path: string): boolean => isReadable(path) && statSync(path).mtimeMs > startedAt
  return isNewer(join(folder, ENV_VARS_LIST)) && !isNewer(join(folder, MOUNTED.environment))
}

/** The first version does not count if `up` wrote it: Airflow's containers wait for that. */
function changesOf({ declared, stored }: Entry): { readonly name: string; readonly at: number }[] {
  const listed = declared?.envVars?.filter(isForAirflow) ?? []
  if (stored === undefined || listed.length === 0) return []
  return stored.versions.flatMap((one) => {
    const own = { at: one.createdAt, trace: traceOfWrite(stored, one) }
    // `upgrade` copies a store, which changes no value.
    const { at, trace } = own.trace.record?.via === 'upgrade' ? firstWrite(stored, one) : own
    const { record } = trace
    if (one.version === 1 && record?.via === 'up') return []
    return listed.flatMap(({ name, field }) => (mayHaveChanged(record, field) ? { name, at } : []))
  })
}
