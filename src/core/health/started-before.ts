/** Finds the Airflow containers that started before a developer changed one of their environment variables or options. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { SKIP_VARIABLE } from '../../airflow/env-vars.ts'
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
import { type Finding, problem } from './outcome.ts'
import { namesAddedSince } from '../apply/env-var-lists.ts'
import { envVarListPath } from '../../hub/access/env-var-rules.ts'
import { optionsOf } from '../entries/restart-notes.ts'
import { centralReader, type Hub } from '../../hub/index.ts'
import { ifDenied } from './denied.ts'

/** Only `plenum verify` sees what a process has. This compares times, so it needs a Vault with the same clock. */
export async function startedBeforeChange(
  { session, states }: CheckContext,
  running: readonly InspectedContainer[],
): Promise<Finding[]> {
  if (session.endpoint.kind === 'remote') return []
  const changes = (await states()).live.flatMap((entry) => changesOf(session.hub, entry))
  const behind = []
  for (const container of running.filter((one) => componentOf(one) !== undefined)) {
    const { service, startedAt, variables } = container
    const skipped = variables.get(SKIP_VARIABLE)?.reveal().split(',') ?? []
    if (skipped.includes('*')) continue
    const changed = changes.flatMap(({ name, at }) => (at > startedAt ? name : []))
    const names = changed.length > 0 ? changed : await addedNames(session, container)
    behind.push(...names.flatMap((name) => (skipped.includes(name) ? [] : { service, name })))
  }
  if (behind.length === 0) return []
  const names = abridged([...new Set(behind.map(({ name }) => name))], 3)
  const services = [...new Set(behind.map(({ service }) => service))].join(' ')
  // A restart keeps a container's mounts, and one from before the adoption lacks the credential folder. It may also have
  // the only copy of a Fernet key, so replacing it must not come before a step that adopt has left.
  const hasFolder = running.some(({ mounts }) => mounts.some(({ target }) => target === MOUNTED.target))
  const hint = hasFolder
    ? `run \`docker compose restart ${services}\``
    : `its containers are not connected yet: finish the steps that adopt printed, which end with \`docker compose up -d\`. ${plenum('adopt --allow-dirty')} prints them again`
  return [problem(`Airflow started before ${names} changed`, visible(hint))]
}

/** Another branch lists other names, but changes no value. A container that started before its folder was filled has waited. */
async function addedNames(
  session: CheckContext['session'],
  { mounts, startedAt }: InspectedContainer,
): Promise<string[]> {
  const folder = mounts.find(({ target }) => target === MOUNTED.target)?.source
  const mark = folder && join(folder, MOUNTED.environment)
  if (!mark || !isReadable(mark) || statSync(mark).mtimeMs > startedAt) return []
  const list = envVarListPath(session.hub, centralReader(session.hub))
  return (await namesAddedSince(session, list, startedAt).catch(ifDenied)) ?? []
}

/** The first version does not count if `up` wrote it: Airflow's containers wait for that. */
function changesOf(hub: Hub, { declared, stored }: Entry): { readonly name: string; readonly at: number }[] {
  const variables = declared?.envVars?.filter(isForAirflow) ?? []
  const options = optionsOf(hub, declared).map((name) => ({ name, field: 'value' }))
  if (stored === undefined || variables.length + options.length === 0) return []
  return stored.versions.flatMap((one) => {
    const own = { at: one.createdAt, trace: traceOfWrite(stored, one) }
    // `upgrade` copies a store, which changes no value.
    const { at, trace } = own.trace.record?.via === 'upgrade' ? firstWrite(stored, one) : own
    const { record } = trace
    if (one.version === 1 && record?.via === 'up') return []
    // An option's first version is usually the value that Airflow had before.
    const listed = one.version === 1 ? variables : [...variables, ...options]
    return listed.flatMap(({ name, field }) => (mayHaveChanged(record, field) ? { name, at } : []))
  })
}
