/** The settings of the backend must still be JSON after the file that holds them has taken its own quotes off. */
import { findStandIn } from '../../../../airflow/detect/index.ts'
import { KWARGS_SETTING } from '../backends.ts'
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { jsonObjectOf, withDefaults } from '../values.ts'

export const settingsLostToQuoting: Rule = {
  code: 'settings-lost-to-quoting',
  level: 'error',
  *check({ settings }) {
    for (const { name, value, at, fault } of settings) {
      if (!KWARGS_SETTING.test(name)) continue
      const text = withDefaults(value).trim()
      const isFromElsewhere =
        /^(?:$|[$`<]|\{\{)/.test(text) || (!text.startsWith('{') && findStandIn(text) !== undefined)
      const json = text
        .replaceAll(/\{\{[^{}]*\}\}/g, '0')
        .replaceAll(/("(?:kv_engine_version|timeout|verify)": *)\$(?:\{[^{}]*\}|\w+)/g, '$1 0')
      const why = fault ?? (isFromElsewhere || jsonObjectOf(json) !== undefined ? undefined : whyNoJson(text))
      if (why !== undefined) yield { at, id: name, text: `${name} cannot be read: ${why}`, level: noteInSample(at) }
    }
  },
}

function whyNoJson(text: string): string {
  if (/[{,]\s*'|:\s*(?:None|True|False)\b/.test(text)) return 'it is written as Python'
  if (/,\s*\}/.test(text)) return 'it has a comma before its end'
  if (/":\s*\$/.test(text)) return 'a variable in it has no quotes'
  return /^\{\s*\w/.test(text) ? 'its inner quotes get lost' : 'it is no JSON object'
}
