/** Adjusts doctor's hints for projects that run Airflow on a managed service. */
import { type ManagedService, SERVICE_TITLES } from '../../../airflow/index.ts'
import type { Facts } from './facts.ts'
import { isSample } from './places.ts'
import type { DoctorFinding } from './rule.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function managedServicesOf({ managed }: Pick<Facts, 'managed'>): ManagedService[] {
  return [...new Set(managed.environments.map(({ service }) => service))]
}

/**
 * Returns the managed service, such as MWAA, that runs the project's Airflow. Returns undefined if the project also
 * defines its own Airflow containers. Astro projects always define containers, so Astro is never returned.
 */
export function soleService({ managed, services }: Facts): ManagedService | undefined {
  const isOwn = services.some(
    ({ isAirflow, image, at }) => isAirflow && !isSample(at) && !/mwaa/.test(image?.text ?? ''),
  )
  return isOwn ? undefined : managedServicesOf({ managed }).find((service) => service !== 'astro')
}

export function configHint(service: ManagedService): string {
  return `Run ${plenum(`airflow config ${service}`, 'ENVIRONMENT')} to write the settings for ${SERVICE_TITLES[service]} to a private file`
}

/** Adapts a finding's hint to a managed service, where users have no access to Airflow's files, shell or database. */
export function withManagedAdvice(found: DoctorFinding, facts: Facts): DoctorFinding {
  const service = soleService(facts)
  if (service === undefined) return found
  const hints: Readonly<Record<string, string | undefined>> = {
    'vault-credential-in-settings': found.hint ?? `revoke the credential. ${configHint(service)}`,
    'vault-login-settings-refused': `add or correct the setting. ${configHint(service)}`,
    'backend-setting-without-effect': `remove the setting. ${configHint(service)}`,
    'connection-used-but-not-defined': found.hint?.replace(
      'check the database with `plenum doctor --dsn URL`',
      `look for the connection in the Airflow UI on ${SERVICE_TITLES[service]}`,
    ),
  }
  return { ...found, hint: hints[found.code] ?? found.hint }
}
