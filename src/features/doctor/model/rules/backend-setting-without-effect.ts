/** Finds secrets backend settings that Airflow ignores. */
import { noteInDevelopment, noteInSample, placeName } from '../places.ts'
import type { Rule } from '../rule.ts'

const OPTIONS =
  /^AIRFLOW__(?:(?:SECRETS__|WORKERS__SECRETS_)BACKEND(?:_KWARGS(?:_CMD|_SECRET)?|_KWARG__\w+)?|SECRETS__(?:USE_CACHE|CACHE_TTL_SECONDS))$/

export const backendSettingWithoutEffect: Rule = {
  code: 'backend-setting-without-effect',
  level: 'error',
  *check({ settings, airflow, dags, idleSettings }) {
    for (const { name, value, at, source } of settings) {
      const hit = (why: string) => ({ at, id: name, text: `${name} ${why}`, level: noteInSample(at) })
      if (value === '' || !/^AIRFLOW_+(?:SECRETS?(?:[.:]|__|_BACKEND)|\w+__SECRETS_BACKEND)/.test(name)) continue
      if (!OPTIONS.test(name)) {
        // If another setting refers to this variable, it is probably a helper variable and not a misspelled Airflow
        // option.
        if (!settings.some((other) => other.value.includes(name))) yield hit('is not an Airflow option')
      } else if (/__WORKERS__|_KWARG__/.test(name) && airflow?.startsWith('2.') === true)
        yield hit('does not exist in Airflow 2')
      else if (/\.(?:EnvironmentVariables|Metastore)Backend$/.test(value))
        yield hit('specifies a backend that Airflow always uses anyway')
      else if (source === 'cfg') {
        const over = settings.find(
          (other) =>
            other.source !== 'cfg' && other.name === name && other.value !== value && !noteInDevelopment(other.at),
        )
        if (over !== undefined && name.includes('_BACKEND'))
          yield hit(`is overridden by the environment variable in ${placeName(over.at)}`)
      }
    }
    for (const use of dags.uses)
      if (
        use.kind === 'environment' &&
        use.how === 'written' &&
        !use.isInScript &&
        use.id.startsWith('AIRFLOW__SECRETS__')
      )
        yield { at: use, id: use.id, text: `${use.id} applies only to the processes that load this file` }
    for (const { text: id, at } of idleSettings)
      yield { at, id, text: `${id} is a Python dict that Airflow never reads`, level: noteInSample(at) }
  },
}
