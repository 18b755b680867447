/**
 * Finds services that lack the shared Airflow settings. YAML merges are shallow, so a service's own `environment`
 * replaces the inherited one.
 */
import type { Service } from '../facts.ts'
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'

const COMMON = /^AIRFLOW__(?:SECRETS__BACKEND(?:_KWARGS)?|CORE__(?:FERNET_KEY|EXECUTOR)|DATABASE__SQL_ALCHEMY_CONN)$/

export const serviceLosesCommonEnvironment: Rule = {
  code: 'service-loses-common-environment',
  level: 'error',
  *check({ services, settings, airflow }) {
    const namesOf = ({ environment, envFiles }: Service): string[] =>
      [...environment, ...settings.filter(({ at }) => envFiles.includes(at.file))]
        .map(({ name }) => name.replace(/_(?:CMD|SECRET)$/, ''))
        .filter((name) => COMMON.test(name))
    // Skip a service that has neither `image` nor `build`. Such a definition is incomplete: it extends a service in
    // another file.
    const whole = services.filter(
      (one) =>
        one.isAirflow && !isHelper(one, services) && !one.extendsAnother && (one.isBuilt || one.image !== undefined),
    )
    for (const service of whole) {
      const { name: id, at, envFiles } = service
      if (envFiles.some((file) => !settings.some((setting) => setting.at.file === file))) continue
      const own = namesOf(service)
      // Skip a service that only uses the Airflow image to run an unrelated Python program.
      if (own.length === 0 && /^\s*python/.test(service.command)) continue
      const lost = [...new Set(whole.filter((other) => other.at.file === at.file).flatMap(namesOf))].filter(
        (name) => !own.includes(name),
      )
      const mayBeMeant =
        own.length > 0 &&
        (/init|flower|migrat/.test(id) || (id.includes('worker') && airflow?.startsWith('3.') === true))
      if (lost.length > 0)
        yield {
          at,
          id,
          text: `the service ${id} is missing ${lost.join(', ')}`,
          level: mayBeMeant ? 'note' : noteInSample(at),
        }
    }
    const inCharts = settings.filter(({ name, source }) => source === 'helm' && name === 'AIRFLOW__SECRETS__BACKEND')
    for (const { at, service } of inCharts)
      if (service !== undefined && inCharts.filter((other) => other.at.file === at.file).length === 1)
        yield {
          at,
          id: service,
          text: `the secrets backend is configured only for the service ${service}`,
          level: service === 'apiServer' ? 'note' : undefined,
        }
  },
}

/**
 * Checks whether the service is a helper, which needs no secrets. A helper only builds a shared image, runs tests or
 * prints a version.
 */
function isHelper({ name, command, isBuilt, image }: Service, services: readonly Service[]): boolean {
  if (/\b(?:scheduler|webserver|api-server|worker|triggerer|dag-processor|standalone)\b/.test(`${name} ${command}`))
    return false
  const buildsForOthers =
    isBuilt && image !== undefined && services.some((other) => !other.isBuilt && other.image?.text === image.text)
  return (
    /(?:^|[-_])(?:tests?|lint|build(?:er)?|base|image)(?:[-_]|$)/.test(name) ||
    /\bpytest\b|^\s*(?:(?:airflow +)?(?:--)?version|(?:\/bin\/)?true|echo [^;&|\n]*)\s*$/.test(command) ||
    (buildsForOthers && command.trim() === '')
  )
}
