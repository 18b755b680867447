/**
 * Judges an auth method that Plenum uses and does not make. A person has to enable and configure it, so everything that
 * is missing gives the command for it.
 */
import { idOf } from './address.ts'
import type { ActualSettings, DesiredSettings, Settings, Verdict } from './plan.ts'

/** `actual.settings.configured` is false when Vault has no configuration for the method. */
export function judgeForeignMethod(desired: DesiredSettings, actual: ActualSettings | undefined): Verdict {
  const { kind, address, settings } = desired
  const mount = idOf(address)
  const type = typeOf(settings)
  const blocked = (text: string, hint: string): Verdict => {
    return { kind: 'blocked', blocked: { kind, address, text: `${text}; no role there can be planned`, hint } }
  }
  if (actual === undefined)
    return blocked(
      `auth/${mount} is not enabled`,
      `\`vault auth enable -path=${mount} ${type}\` enables it, then ${CONFIGURE[type]?.(mount) ?? 'configure it'}${SETUP}`,
    )
  const found = typeOf(actual.settings)
  if (found !== type)
    return blocked(`auth/${mount} is of type ${found} and should be ${type}`, 'name the mount of the right method')
  if (actual.settings['configured'] === false)
    return blocked(`auth/${mount} is not configured`, `${CONFIGURE[type]?.(mount) ?? 'configure it'}${SETUP}`)
  return { kind: 'unchanged' }
}

const SETUP =
  '. For Airflow on Kubernetes, `plenum airflow config helm` prints all commands, and runs them with --setup'

function typeOf({ type }: Settings): string {
  return typeof type === 'string' ? type : 'unknown'
}

const CONFIGURE: Readonly<Record<string, (mount: string) => string>> = {
  kubernetes: (mount) =>
    `\`vault write auth/${mount}/config kubernetes_host=https://…\` tells it the address of the cluster's API`,
  jwt: (mount) =>
    `\`vault write auth/${mount}/config oidc_discovery_url=https://…\` tells it who signs the tokens (or jwks_url, or jwt_validation_pubkeys)`,
}
