/** Checks that `airflow_writes` is set only where the API server alone can get the writing login. */
import { wantsPlenumBackend } from '../../airflow/settings.ts'
import { apiServerLogin } from '../access/platform-login.ts'
import type { Hub, VaultTarget } from '../hub.ts'
import type { RuleContext } from './rule.ts'
import { plenum } from '../../base/findings/command-line.ts'

export function checkAirflowWrites({ draft: { hub }, findings }: RuleContext): void {
  for (const [name, target] of hub.environments) {
    const why = target.airflowWrites === true ? obstacleToWriting(hub, target) : undefined
    if (why !== undefined)
      findings.error(
        { path: ['environments', name, 'airflow_writes'], on: 'key' },
        {
          code: 'hub-airflow-writes',
          text: `Airflow cannot write to Vault ${why}`,
          hint: `change that, or remove airflow_writes and edit entries with ${plenum('ui')}`,
        },
      )
  }
}

/** Whether the environment could have `airflow_writes`, and plenum.yaml has not decided. */
export function isWritingUndecided({ hub, target }: { readonly hub: Hub; readonly target: VaultTarget }): boolean {
  return target.airflowWrites === undefined && obstacleToWriting(hub, target) === undefined
}

export function obstacleToWriting({ teams, airflow }: Hub, target: VaultTarget): string | undefined {
  if (teams !== undefined) return "with team isolation, because the API server would reach every team's connections"
  if (!wantsPlenumBackend(airflow)) return 'without `airflow.backend: plenum`'
  if (target.kind === 'remote' && target.chartValues !== undefined)
    return target.airflowAuth && apiServerLogin(target.airflowAuth)
      ? undefined
      : "unless airflow_auth lists the API server's own service account, whose name must end in api-server or webserver"
  if (target.kind === 'service' && airflow.compose !== true)
    return `until ${plenum('adopt')} has set up the compose file`
  const hasOtherLogin = target.agent?.ports['airflow'] ?? (target.kind === 'remote' ? target.airflowAuth : undefined)
  return hasOtherLogin === undefined ? undefined : 'unless it logs in with its own AppRole credentials'
}
