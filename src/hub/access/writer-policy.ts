/**
 * The policy with which Airflow's API server lists entries, and writes those that users save. Pure.
 *
 * Invariant: it reaches no service secret, changes no entry's settings, and reads variables only with `airflow_writes: all`.
 */
import { entryRules, syncKeyRule } from './access-policies.ts'
import type { Hub } from '../hub.ts'
import { changeListRules, OPTIONAL_RULE } from './index-rules.ts'
import { indexReadingRules } from './page-policy.ts'
import type { PolicyRule } from './policy-text.ts'
import { revokedRules } from './revoked-rules.ts'

export function writerRules(hub: Hub, hasVariables: boolean): PolicyRule[] {
  const { mount, connections, variables } = hub.vault
  const writing = (folder: string, ...more: 'list'[]): PolicyRule[] =>
    entryRules(
      mount,
      [folder],
      [
        { api: 'data', capabilities: ['create', 'read', 'update'], why: 'change single fields' },
        {
          api: 'metadata',
          capabilities: ['read', 'patch', ...more],
          parameters: { custom_metadata: 'any' },
          why: 'see who owns an entry, and record the change',
        },
        { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete of one version, which can be undone' },
      ],
    )
  return [
    ...writing(connections),
    ...(hasVariables ? writing(variables, 'list') : []),
    syncKeyRule(hub),
    ...revokedRules(hub, ['airflow']),
    ...listingRules(hub, hasVariables),
  ]
}

/** These reach no value. Until Vault has them, Airflow's pages list only its database. */
function listingRules(hub: Hub, hasVariables: boolean): PolicyRule[] {
  const { mount, connections, variables } = hub.vault
  const why = `${OPTIONAL_RULE}\n# and list Vault's entries on Airflow's pages`
  const lists = changeListRules(hub)
  const listPaths = new Set(lists.map(({ path }) => JSON.stringify(path)))
  const rules: Omit<PolicyRule, 'why'>[] = [
    { path: { exact: `${mount}/metadata/${connections}/` }, capabilities: ['list'] },
    ...entryRules(mount, hasVariables ? [] : [variables], [{ api: 'metadata', capabilities: ['read', 'list'], why }]),
    ...entryRules(mount, [connections, variables], [{ api: 'detailed-metadata', capabilities: ['list'], why }]),
    ...indexReadingRules(hub).filter(({ path }) => !listPaths.has(JSON.stringify(path))),
  ]
  return [...rules.map((rule) => ({ ...rule, why })), ...lists]
}
