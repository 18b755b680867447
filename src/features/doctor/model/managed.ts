/** What changes in doctor's advice when a project's Airflow runs on a managed service. */
import { type ManagedService, SERVICE_TITLES } from '../../../airflow/index.ts'
import type { Facts } from './facts.ts'
import { isSample } from './places.ts'
import type { DoctorFinding } from './rule.ts'

export function managedServicesOf({ managed }: Pick<Facts, 'managed'>): ManagedService[] {
  return [...new Set(managed.environments.map(({ service }) => service))]
}

/** The service, if the project has no Airflow in containers of its own beside it. Astro projects always have one. */
export function soleService({ managed, services }: Facts): ManagedService | undefined {
  const isOwn = services.some(
    ({ isAirflow, image, at }) => isAirflow && !isSample(at) && !/mwaa/.test(image?.text ?? ''),
  )
  return isOwn ? undefined : managedServicesOf({ managed }).find((service) => service !== 'astro')
}

export function configHint(service: ManagedService): string {
  return `\`plenum airflow config ${service} -e ENVIRONMENT\` writes the settings for ${SERVICE_TITLES[service]} to a private file`
}

/** Replaces the advice that needs a file, a shell or the database where Airflow runs. */
export function withManagedAdvice(found: DoctorFinding, facts: Facts): DoctorFinding {
  const service = soleService(facts)
  if (service === undefined) return found
  const hints: Readonly<Record<string, string | undefined>> = {
    'vault-credential-in-settings': found.hint ?? `revoke it. ${configHint(service)}`,
    'vault-login-settings-refused': `add or correct the setting. ${configHint(service)}`,
    'backend-setting-without-effect': `remove it. ${configHint(service)}`,
    'connection-used-but-not-defined': found.hint?.replace(
      'check the database with `plenum doctor --dsn URL`',
      `look for it in Airflow's UI on ${SERVICE_TITLES[service]}`,
    ),
  }
  return { ...found, hint: hints[found.code] ?? found.hint }
}
