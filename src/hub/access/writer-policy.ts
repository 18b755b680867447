/**
 * The policy with which Airflow's API server writes the entries that users save. Pure.
 *
 * Invariant: it reaches no service secret, changes no entry's settings, and reads variables only with `airflow_writes: all`.
 */
import { entryRules, syncKeyRule } from './access-policies.ts'
import type { Hub } from '../hub.ts'
import { changeListRules } from './index-rules.ts'
import type { PolicyRule } from './policy-text.ts'
import { revokedRules } from './revoked-rules.ts'

export function writerRules(hub: Hub, hasVariables: boolean): PolicyRule[] {
  const { mount, connections, variables } = hub.vault
  const writing = (folder: string): PolicyRule[] =>
    entryRules(
      mount,
      [folder],
      [
        { api: 'data', capabilities: ['create', 'read', 'update'], why: 'change single fields' },
        {
          api: 'metadata',
          capabilities: ['read', 'patch'],
          parameters: { custom_metadata: 'any' },
          why: 'see who owns an entry, and record the change',
        },
        { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete of one version, which can be undone' },
      ],
    )
  return [
    ...writing(connections),
    ...(hasVariables ? writing(variables) : []),
    syncKeyRule(hub),
    ...revokedRules(hub, ['airflow']),
    ...changeListRules(hub),
  ]
}
