/** The environment variables for a program that leads to Airflow. */
import type { Reference, VaultTarget } from '../../hub/index.ts'
import { withoutLogins } from '../../vault/login-variables.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

/**
 * Removes Plenum's Vault credentials, including the variables that `auth` names in plenum.yaml. With them, an Airflow
 * that has no login of its own could pass the check.
 */
export function launchEnv({ hub, env }: OpenHub): NodeJS.ProcessEnv {
  const named = [...hub.environments.values()]
    .flatMap(credentialsOf)
    .flatMap((one) => (one.kind === 'env' ? one.name : []))
  return Object.fromEntries(Object.entries(withoutLogins(env.all())).filter(([name]) => !named.includes(name)))
}

function credentialsOf(target: VaultTarget): Reference[] {
  if (target.kind !== 'remote') return []
  const { auth } = target
  return auth.kind === 'token' ? [auth.token] : auth.kind === 'approle' ? [auth.roleId, auth.secretId] : []
}
