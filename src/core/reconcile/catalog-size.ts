/**
 * Checks that each project's catalog (its published list of entries) fits in Vault. A catalog includes the literal
 * values from the project's file, and each part of a catalog is stored as one string.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { catalogOf, type Hub, type ResolvedEntry } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { exceededLimit } from '../../vault/size-limits.ts'

/**
 * The size, in characters, above which an entry might not fit in its project's catalog in Vault. A long catalog is
 * stored in several parts, but each entry must fit in one part.
 */
const LARGE_ENTRY_CHARS = 200_000

/**
 * Throws if a project's catalog (its published list of entries) would exceed Vault's size limit. Runs before any write.
 * Catalogs are written last, so the error would otherwise come after the entries were saved.
 * @throws {CommandError | VaultError}
 */
export async function requireCatalogsFit(
  client: VaultClient,
  hub: Hub,
  resolved: readonly ResolvedEntry[],
  signal: AbortSignal,
): Promise<void> {
  const large = resolved.filter(({ entry }) => JSON.stringify([...entry.fields.values()]).length > LARGE_ENTRY_CHARS)
  for (const project of hub.projects) {
    const ids = large.flatMap(({ entry }) => (entry.project === project.name ? entry.id : []))
    for (const part of ids.length === 0 ? [] : catalogOf(hub, project)) {
      const limit = await exceededLimit(client, sensitive({ json: JSON.stringify(part) }), signal)
      if (limit === undefined) continue
      const text = `nothing was saved, because the catalog (list of entries) of project ${project.name} is too large: ${limit}`
      throw new CommandError('vault-too-large', text, {
        hint: visible(
          `literal values count towards the catalog's size: replace them with { file: … } in ${ids.join(', ')}`,
        ),
      })
    }
  }
}
