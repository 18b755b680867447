/** Finds settings that Astro, Amazon MWAA or Cloud Composer rejects or overrides. */
import { indirectOption, SERVICE_OPTIONS, SERVICE_TITLES } from '../../../../airflow/index.ts'
import type { Facts, ManagedSetting } from '../facts.ts'
import { configHint, managedServicesOf } from '../managed.ts'
import { noteInSample } from '../places.ts'
import type { Hit, Rule } from '../rule.ts'

export const settingsIgnoredByService: Rule = {
  code: 'settings-ignored-by-service',
  level: 'error',
  *check(facts) {
    for (const setting of [...facts.managed.settings, ...variablesOf(facts)]) {
      const fault = faultOf(setting)
      if (fault !== undefined)
        yield { ...fault, at: setting.at, id: setting.written, level: noteInSample(setting.at) ?? fault.level }
    }
  },
}

/** Returns the environment variables set in MWAA's startup script or in an Astro project's Dockerfile. */
function variablesOf(facts: Facts): ManagedSetting[] {
  const isOnMwaa = managedServicesOf(facts).includes('mwaa')
  return facts.settings.flatMap(({ name, value: text, at, source }): ManagedSetting[] => {
    const own = { name, written: name, text, at }
    if (isOnMwaa && /(?:^|\/)[^/]*start[-_]?up[^/]*\.sh$/.test(at.file)) return [{ ...own, service: 'mwaa' }]
    const isAstro = source === 'dockerfile' && facts.exists(at.file.replace(/[^/]*$/, '.astro/config.yaml'))
    return isAstro ? [{ ...own, service: 'astro' }] : []
  })
}

function faultOf({ service, name, written, text }: ManagedSetting): Omit<Hit, 'at'> | undefined {
  if (!name.startsWith('AIRFLOW__')) return undefined
  const title = SERVICE_TITLES[service]
  const given = name.slice('AIRFLOW__'.length).replace('__', '.').toLowerCase()
  const indirect = indirectOption(given)
  const option = indirect?.option ?? given
  const isBackend = /^(?:secrets\.|workers\.secrets_)backend/.test(option)
  const hint = isBackend ? `remove the setting. ${configHint(service)}` : 'remove the setting'
  if (SERVICE_OPTIONS.has(option))
    return { text: `${written} has no effect: ${title} manages ${option}`, hint, level: 'warning' }
  if (service === 'composer' && written === name)
    return {
      text: `${title} rejects the environment variable ${name}`,
      hint: isBackend ? hint : `use the configuration override ${given.replace('.', '-')} instead`,
    }
  if (!isBackend || indirect === undefined) return undefined
  if (service === 'mwaa')
    return { text: `${written} is ignored because ${title} sets the option ${option} itself`, hint }
  if (indirect.from !== 'command') return undefined
  if (/\.plenum\/|\/run\/plenum\//.test(text))
    return { text: `${written} reads a file that does not exist on ${title}`, hint }
  return {
    text: `${written} loads the backend settings with a command; if the command reads a file, that file cannot be kept private on ${title}`,
    hint,
    level: 'warning',
  }
}
