/**
 * The policy rules that keep the indexes and change lists current. Pure.
 *
 * Invariant: none of them reaches an entry, and everything works without them. So a policy that differs only in these rules
 * never blocks an apply.
 */
import { changeListPath, indexPath, WHOLE_HUB } from './entry-index.ts'
import type { Hub } from './hub.ts'
import { ownFolder, vaultNameOf } from './layout.ts'
import type { PolicyRule } from './policy-text.ts'

const why = "keep the web UI's index current"
const capabilities = ['create', 'read', 'update'] as const

/** Without `project`, for all change lists of the hub. */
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

/** For the project's index and its change list. */
export function indexRules(hub: Hub, project: string): PolicyRule[] {
  const first = `${hub.vault.mount}/data/${indexPath(hub.name, vaultNameOf(hub, project))}`
  const parts = [{ exact: first }, { below: first }].map((path) => ({ path, capabilities, why }))
  return [...parts, ...changeListRules(hub, project)]
}

/** The records have dates and stages. The values of a rotation are in another folder. */
export function rotationDatesRule(hub: Hub): PolicyRule {
  return { path: { below: `${hub.vault.mount}/data/${ownFolder(hub)}/rotation/records` }, capabilities: ['read'], why }
}

export function withoutIndexRules(text: string): string {
  const blocks = text.trimEnd().split('\n\n')
  return `${blocks.filter((block) => !block.startsWith(`# ${why}\n`)).join('\n\n')}\n`
}
