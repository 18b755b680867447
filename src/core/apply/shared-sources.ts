/**
 * Resolves `vault` references to entries that another team has shared. The receiving team reads a copy in its own
 * folder, never the owner's entry. Access to the owner's entry would also expose versions from before the sharing
 * began.
 */
import { type Hub, type ResolvedEntry, type ResolvedField, sharedSources } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { capabilitiesOn } from './unreadable.ts'

/**
 * Rewrites references to shared entries so that they point at the copies in the team's own folder. A reference is left
 * unchanged if the token may read its target directly.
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
