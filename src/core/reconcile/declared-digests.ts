/**
 * Reduces a revision of the hub to short digests, so that it can be compared with a commit that a clone never fetched.
 * Pure. The digests cover only what is in git, and are the same on every machine.
 */
import { hash } from 'node:crypto'
import { append } from '../../base/collections/groups.ts'
import { type Hub, vaultNameOf } from '../../hub/index.ts'

/** The keys are `TEAM/GROUP`, where TEAM is a project's name in Vault, or empty for the hub's settings. */
export type Digests = Readonly<Record<string, string>>

/** A project's entries are spread over this many digests, which limits the size of the record. */
const GROUPS = 64

export function teamOfDigest(key: string): string {
  return key.slice(0, key.indexOf('/'))
}

/** Returns the files that the hub reads values from. */
export function valueFilesOf({ envFiles, entries }: Pick<Hub, 'envFiles' | 'entries'>): string[] {
  const references = entries.flatMap(({ fields }) => [...fields.values()])
  return [...envFiles, ...references.flatMap((one) => (one.kind === 'file' ? one.path : []))]
}

/** `blobs` has git's ID of each tracked file of `valueFilesOf`. */
export function digestsOf(hub: Hub, environment: string, blobs: ReadonlyMap<string, string>): Digests {
  const portable = (_: string, value: unknown): unknown => {
    if (value instanceof Map) return [...value].sort(([a], [b]) => (a < b ? -1 : 1))
    if (typeof value !== 'string' || !value.startsWith(hub.folder)) return value
    return [value.slice(hub.folder.length).replaceAll('\\', '/'), blobs.get(value)]
  }
  const groups = new Map<string, string[]>()
  const add = (team: string, name: string, declared: unknown): void =>
    append(groups, `${team}/${hash('sha256', name, 'buffer').readUInt8() % GROUPS}`, JSON.stringify(declared, portable))

  const { name, vault, teams, airflow, envFiles } = hub
  for (const [key, value] of Object.entries({ name, vault, teams, airflow, envFiles })) add('', key, [key, value])
  add('', 'environment', [hub.environments.get(environment)])
  for (const project of hub.projects) add(vaultNameOf(hub, project.name), 'project', project)
  for (const { at: _at, override: _override, ...entry } of hub.entries)
    add(vaultNameOf(hub, entry.project), `${entry.kind}:${entry.id}`, entry)
  return Object.fromEntries([...groups].map(([key, texts]) => [key, hash('sha256', texts.sort().join()).slice(0, 10)]))
}
