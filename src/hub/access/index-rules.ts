/**
 * The policy rules needed to update the web UI's indexes and change lists (see `formats/entry-index.ts`). Pure.
 *
 * Invariant: these rules grant no access to entries.
 */
import { changeListPath, indexPath, WHOLE_HUB } from '../formats/entry-index.ts'
import type { Hub } from '../hub.ts'
import { ownFolder, vaultNameOf } from '../layout.ts'
import type { PolicyRule } from './policy-text.ts'

/** The first comment line of the rules for Plenum's own records. Changing it outdates every stored policy. */
export const OPTIONAL_RULE = "keep the web UI's index current"
const why = OPTIONAL_RULE
const capabilities = ['create', 'read', 'update'] as const

/** Returns the rules for a project's change list, or for all of the hub's change lists if `project` is omitted. */
export function changeListRules(hub: Hub, project?: string): PolicyRule[] {
  const names =
    project === undefined
      ? [WHOLE_HUB, ...hub.projects.map(({ name }) => vaultNameOf(hub, name)).sort()]
      : [vaultNameOf(hub, project)]
  return names.map((name) => ({
    path: { exact: `${hub.vault.mount}/data/${changeListPath(hub.name, name)}` },
    capabilities,
    why,
  }))
}

/** Returns the rules for a project's index and change list. */
export function indexRules(hub: Hub, project: string): PolicyRule[] {
  const first = `${hub.vault.mount}/data/${indexPath(hub.name, vaultNameOf(hub, project))}`
  const parts = [{ exact: first }, { below: first }].map((path) => ({ path, capabilities, why }))
  return [...parts, ...changeListRules(hub, project)]
}

/**
 * Returns the rule for reading rotation records. The records contain only dates and stages. The secret values of a
 * rotation are stored in a different folder.
 */
export function rotationDatesRule(hub: Hub): PolicyRule {
  return { path: { below: `${hub.vault.mount}/data/${ownFolder(hub)}/rotation/records` }, capabilities: ['read'], why }
}
