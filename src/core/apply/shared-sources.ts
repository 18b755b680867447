/**
 * Lets a team's token follow a `vault` reference to an entry that another team shares. The token may read the copy in
 * its own team's folder. It may not read the owner's entry, whose history includes versions from before the entry was
 * shared.
 */
import { type Hub, type ResolvedEntry, type ResolvedField, sharedSources } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { capabilitiesOn } from './unreadable.ts'

/**
 * Redirects each reference to a shared entry to the team's copy of that entry. A reference is left unchanged if the
 * token may read its target directly.
 * @throws {VaultError}
 */
export async function withReadableSources(
  client: VaultClient,
  hub: Hub,
  project: string,
  resolved: readonly ResolvedEntry[],
  signal?: AbortSignal,
): Promise<readonly ResolvedEntry[]> {
  const copies = sharedSources(hub, project)
  if (copies.size === 0) return resolved
  const dataPath = (path: string): string => `${hub.vault.mount}/data/${path}`
  const may = await capabilitiesOn(client, [...copies.keys()].map(dataPath), signal)
  const follow = (field: ResolvedField): ResolvedField =>
    field.kind === 'vault' && may(dataPath(field.path), 'read') !== true
      ? { ...field, path: copies.get(field.path) ?? field.path }
      : field
  return resolved.map((one) => ({
    ...one,
    fields: new Map([...one.fields].map(([name, field]) => [name, follow(field)])),
  }))
}
