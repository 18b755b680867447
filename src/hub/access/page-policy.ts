/**
 * The policy that lets Plenum's Airflow plugin list entries. Pure.
 *
 * Invariant: the plugin cannot read any value. It may read each project's index, but not the catalogs. Catalogs are
 * Vault's copies of the declarations, and contain the literal values from plenum.yaml.
 *
 * The policy names each index by its full path. The wildcard `catalog/+/index` would be unsafe, because it also matches
 * a catalog of any project named `index` (see `appliedCatalogName`).
 */
import { wantsPlenumBackend } from '../../airflow/settings.ts'
import { entryRules, mayRead } from './access-policies.ts'
import { catalogFolder } from '../formats/catalog-format.ts'
import { changeListPath, indexPath, WHOLE_HUB } from '../formats/entry-index.ts'
import type { Hub, VaultTarget } from '../hub.ts'
import type { PolicyRule } from './policy-text.ts'

/** An adopted compose project has the plugin already. An external Vault gets the role only on request. */
export function hasPage({ airflow }: Hub, target: VaultTarget | undefined): boolean {
  return airflow.page ?? (target?.kind === 'service' && airflow.compose === true && wantsPlenumBackend(airflow))
}

export function pageRules(hub: Hub): PolicyRule[] {
  const { mount, connections, variables } = hub.vault
  return [
    ...entryRules(
      mount,
      [connections, variables],
      [
        { api: 'metadata', capabilities: ['read', 'list'], why: 'list entries and see their last change' },
        { api: 'detailed-metadata', capabilities: ['list'], why: 'list entries with their metadata in one request' },
      ],
    ),
    ...indexReadingRules(hub),
  ]
}

export function indexReadingRules({ name: hub, vault: { mount }, projects }: Hub): PolicyRule[] {
  const names = [WHOLE_HUB, ...projects.map(({ name, vaultName = name }) => vaultName)]
  return [
    {
      path: { exact: `${mount}/metadata/${catalogFolder(hub)}` },
      capabilities: ['list'],
      why: 'list the projects',
    },
    ...names.flatMap((name): PolicyRule[] => [
      mayRead(`${mount}/data/${indexPath(hub, name)}`, 'read the entry index'),
      {
        path: { below: `${mount}/data/${indexPath(hub, name)}` },
        capabilities: ['read'],
        why: 'read the remaining parts of a large index',
      },
      mayRead(`${mount}/data/${changeListPath(hub, name)}`, 'read the list of recent changes'),
    ]),
  ]
}
