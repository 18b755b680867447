/**
 * Lists what the maintenance service takes only from its own copy of the hub, because it gives power over secrets or
 * over the host. Comments do not count, nor does anything that differs between machines.
 */
import { createHash } from 'node:crypto'
import { relative, sep } from 'node:path'
import { asConnection, isTargetField, targetsOf } from '../../hub/database-users.ts'
import { type DeclaredEntry, describeReference, type Hub, type VaultTarget } from '../../hub/index.ts'
import type { PinnedSettings } from '../../hub/formats/pinned-changes.ts'
import { type HubSources, serviceSources } from './hub-copy.ts'

type Setting = readonly [name: string, value: unknown]

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

export function pinnedSettings(sources: HubSources): PinnedSettings {
  const { hub, target, files } = sources
  if (target.maintenance === undefined) return {}
  const { keys, scripts } = serviceSources(sources)
  const ofFile = (kind: string, file: string): Setting => [
    `${kind} ${relative(hub.folder, file).replaceAll(sep, '/')}`,
    `sha256:${sha256(files.read(file)?.toString().replaceAll('\r\n', '\n') ?? '')}`,
  ]
  const settings = [
    ...flattened('maintenance', target.maintenance),
    ...keys.map((file) => ofFile('backup key', file)),
    ...hub.entries.flatMap((entry) => ofRule(hub, entry)),
    ...scripts.map((file) => ofFile('script', file)),
    ...ofLayout(hub, target),
  ]
  return Object.fromEntries(
    settings
      .filter(([, value]) => value !== undefined && value !== false && JSON.stringify(value) !== '[]')
      .map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)]),
  )
}

function flattened(name: string, value: unknown): Setting[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[name, value]]
  return Object.entries(value).flatMap(([key, one]) => flattened(`${name}.${key}`, one))
}

function ofRule(hub: Hub, entry: DeclaredEntry): Setting[] {
  const { kind, id, copies, rotate } = entry
  if (rotate === undefined) return []
  const { everyMs, graceMs, ...rest } = rotate
  const rule = { ...rest, every: everyMs && durationText(everyMs), grace: durationText(graceMs) }
  return [
    ...flattened(`${kind} ${id}: rotate`, rule),
    [`${kind} ${id}: copies`, copies?.toSorted()],
    ...[entry, ...targetsOf(hub, entry)].map((one): Setting => [`${one.kind} ${one.id}: path`, hub.teams && one.path]),
    ...targetsOf(hub, entry).flatMap((target) =>
      [...asConnection(target.kind, target.fields)]
        .filter(([field]) => isTargetField(field))
        .map(
          ([field, one]): Setting => [
            `${target.kind} ${target.id}: ${field}`,
            one.kind === 'literal' ? one.value : `(${describeReference(one, hub)})`,
          ],
        ),
    ),
  ]
}

function durationText(ms: number): string {
  const units = Object.entries({ d: 86_400_000, h: 3_600_000, m: 60_000 })
  const [unit, size] = units.find(([, length]) => ms % length === 0) ?? ['s', 1000]
  return `${ms / size}${unit}`
}

/** What the service connects to, and what its drift check needs that no catalog has. */
function ofLayout({ vault, teams, airflow }: Hub, target: VaultTarget): Setting[] {
  const remote = target.kind === 'remote' ? target : undefined
  return [
    ['vault.address', remote && [remote.address, ...remote.otherAddresses].join(' ')],
    ['vault.namespace', remote?.namespace],
    ['vault folders', [vault.mount, vault.connections, vault.variables, vault.projects].join(' ')],
    ['teams', teams],
    ['airflow_writes', target.airflowWritesVariables ? 'all' : target.airflowWrites],
    ...flattened('airflow.options', Object.fromEntries(airflow.options)),
    ['pipelines', remote?.pipelines],
  ]
}
