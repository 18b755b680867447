/** A project's catalog is one string in Vault, and repeats the values that are written out in its file. */
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { catalogOf, type Hub, type ResolvedEntry } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { exceededLimit } from '../../vault/size-limits.ts'

/** In characters. A catalog is split between entries, so only a single large one can make a part too large. */
const LARGE = 200_000

/** Catalogs are written last, so this refuses before the first write. @throws {CommandError | VaultError} */
export async function requireCatalogsFit(
  client: VaultClient,
  hub: Hub,
  resolved: readonly ResolvedEntry[],
  signal: AbortSignal,
): Promise<void> {
  const large = resolved.filter(({ entry }) => JSON.stringify([...entry.fields.values()]).length > LARGE)
  for (const project of hub.projects) {
    const ids = large.flatMap(({ entry }) => (entry.project === project.name ? entry.id : []))
    for (const part of ids.length === 0 ? [] : catalogOf(hub, project)) {
      const limit = await exceededLimit(client, sensitive({ json: JSON.stringify(part) }), signal)
      if (limit === undefined) continue
      const text = `the catalog of project ${project.name} is too large, so nothing was saved: ${limit}`
      throw new CommandError('vault-too-large', text, {
        hint: visible(`the catalog repeats values that are written out: use { file: … } for ${ids.join(', ')}`),
      })
    }
  }
}
