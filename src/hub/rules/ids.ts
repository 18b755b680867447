/**
 * Rule: Airflow accepts the ids of connections and the keys of variables, and these and the names of secrets can be
 * part of a path in Vault.
 */
import { checkConnectionId, checkVariableKey } from '../../airflow/index.ts'
import type { Complaint } from '../messages.ts'
import type { DraftEntry } from '../normalise.ts'
import type { RuleContext } from './rule.ts'

export function checkIds({ draft, findings }: RuleContext): void {
  for (const { entry, path } of draft.entries) {
    const spot = { path, on: 'key' } as const
    // The id as it is written: for a secret, `entry.id` has the project in front.
    const id = String(path.at(-1))
    const finding = entry.kind === 'secret' ? undefined : CHECKS[entry.kind](id)
    const own = finding?.severity === 'error' ? undefined : pathComplaint(entry.kind, id)
    if (own !== undefined) findings.error(spot, own)
    else if (finding !== undefined) findings[finding.severity](spot, { code: 'hub-id', ...finding })
  }
}

const CHECKS = { connection: checkConnectionId, variable: checkVariableKey } as const

/**
 * Stricter than Vault, which takes nearly anything: `*` and `+` would be wildcards in a policy, `.` and `..` lead to
 * other entries, and blanks, `%` and the like come out differently in different clients.
 */
function pathComplaint(kind: DraftEntry['entry']['kind'], id: string): Complaint | undefined {
  const parts = kind === 'variable' ? id.split('/') : [id]
  const isPath = parts.every((part) => /^[A-Za-z0-9_.-]+$/.test(part) && part !== '.' && part !== '..')
  if (isPath && id.length <= 200) return undefined
  const proposal = id.replace(/[^A-Za-z0-9_.-]+/g, '_').slice(0, 200)
  const hint = /^\.{0,2}$/.test(proposal) ? undefined : `write ${proposal}`
  return { code: 'hub-id', text: 'an id has 1 to 200 letters, digits, _ . and -, and is not . or ..', hint }
}
