/** Rejects the features that cannot work with `airflow_auth: external`, because they need a role or a folder of Plenum's. */
import { envVarsOf } from '../env-vars.ts'
import type { Hub, VaultTarget } from '../hub.ts'
import type { RuleContext } from './rule.ts'

export function checkExternalLogin({ draft: { hub }, findings }: RuleContext): void {
  for (const [name, target] of hub.environments) {
    if (target.kind !== 'remote' || target.airflowAuth?.kind !== 'external') continue
    for (const conflict of conflictsOf(hub, target))
      findings.error(
        { path: ['environments', name, 'vault', 'airflow_auth'], on: 'value' },
        {
          code: 'hub-airflow-auth',
          text: `an external login cannot be combined with ${conflict}`,
          hint: 'remove that setting, or remove airflow_auth so that Plenum creates a role for Airflow',
        },
      )
  }
}

function conflictsOf(hub: Hub, { agent }: VaultTarget): string[] {
  const conflicts: string[] = []
  if (hub.teams !== undefined) conflicts.push('`teams`, which needs a role for each team')
  if ((agent?.ports['airflow'] ?? agent?.image) !== undefined)
    conflicts.push("an agent for Airflow, which logs in with Plenum's role")
  if (envVarsOf(hub, { kind: 'airflow' }).length > 0)
    conflicts.push("Airflow's `env_vars`, which are delivered with the files of Plenum's role")
  return conflicts
}
