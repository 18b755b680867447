/**
 * Checks an auth method that Plenum uses but does not create. An administrator must enable and configure it, so each
 * problem's hint includes the command to run.
 */
import { idOf } from './address.ts'
import type { ActualSettings, DesiredSettings, Settings, Verdict } from './plan.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Checks that the method is enabled, has the right type and is configured. `actual.settings.configured` is false if it
 * has no configuration.
 */
export function foreignMethodVerdict(desired: DesiredSettings, actual: ActualSettings | undefined): Verdict {
  const { kind, address, settings } = desired
  const mount = idOf(address)
  const type = typeOf(settings)
  const blocked = (text: string, hint: string): Verdict => {
    return {
      kind: 'blocked',
      blocked: { kind, address, text: `${text}, so Plenum cannot plan the roles of this auth method`, hint },
    }
  }
  if (actual === undefined)
    return blocked(
      `auth/${mount} is not enabled`,
      `enable it with \`vault auth enable -path=${mount} ${type}\`, then ${CONFIGURE[type]?.(mount) ?? 'configure it'}${setupHint()}`,
    )
  const found = typeOf(actual.settings)
  if (found !== type)
    return blocked(
      `auth/${mount} has type ${found} instead of ${type}`,
      'specify the mount of an auth method with the right type',
    )
  if (actual.settings['configured'] === false)
    return blocked(`auth/${mount} is not configured`, `${CONFIGURE[type]?.(mount) ?? 'configure it'}${setupHint()}`)
  return { kind: 'unchanged' }
}

const setupHint = (): string =>
  `. For Airflow on Kubernetes, ${plenum('airflow config helm')} prints all setup commands. Add --setup to run them`

function typeOf({ type }: Settings): string {
  return typeof type === 'string' ? type : 'unknown'
}

const CONFIGURE: Readonly<Record<string, (mount: string) => string>> = {
  kubernetes: (mount) =>
    `set the Kubernetes API address with \`vault write auth/${mount}/config kubernetes_host=https://…\``,
  jwt: (mount) =>
    `set the token issuer with \`vault write auth/${mount}/config oidc_discovery_url=https://…\` (or jwks_url, or jwt_validation_pubkeys)`,
}
