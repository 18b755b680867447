/**
 * Finds settings that expose secrets in the Airflow UI. With `expose_config`, Airflow 2 shows its configuration
 * unmasked, while Airflow 3 masks it.
 */
import { noteInDevelopment } from '../places.ts'
import type { Rule } from '../rule.ts'
import { isTrue, withDefaults } from '../values.ts'

export const settingsPageShowsSecrets: Rule = {
  code: 'settings-page-shows-secrets',
  level: 'error',
  *check({ settings, airflow }) {
    for (const { name: id, value, at } of settings) {
      if (id === 'AIRFLOW__WEBSERVER__EXPOSE_CONFIG' && isTrue(value) && airflow?.startsWith('3.') !== true)
        yield {
          at,
          id,
          text: "Airflow 2's Configuration page shows all settings, including secrets",
          level: noteInDevelopment(at),
        }
      if (id === 'AIRFLOW__CORE__HIDE_SENSITIVE_VAR_CONN_FIELDS' && /^(?:false|f|0)$/i.test(withDefaults(value)))
        yield { at, id, text: 'secret masking is disabled', level: noteInDevelopment(at) }
    }
  },
}
