/**
 * The policy with which Airflow's Connections and Variables pages list entries. Pure.
 *
 * Invariant: it cannot read any value. It may read each project's index, but not the catalogs. Catalogs are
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

/** The role exists wherever Plenum's backend does, and its login can be delivered. */
export function hasPage({ airflow, teams }: Hub, target: VaultTarget | undefined): boolean {
  if (!wantsPlenumBackend(airflow)) return false
  const login = target?.kind === 'remote' ? target.airflowAuth : undefined
  if (login !== undefined) return login.kind !== 'external'
  // An agent's clients get no login, and the pods of isolated teams would share the API server's.
  const hasAgent = target?.agent?.ports[teams === 'apart' ? 'airflow-shared' : 'airflow'] !== undefined
  return !hasAgent && (teams !== 'apart' || target?.chartValues === undefined)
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

function indexReadingRules({ name: hub, vault: { mount }, projects }: Hub): PolicyRule[] {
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
