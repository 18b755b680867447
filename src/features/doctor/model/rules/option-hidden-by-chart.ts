/** Airflow prefers a variable to an option in Vault, and the official chart sets some by default. */
import { hiddenOptions, SWITCHES, variableOfOption } from '../../../../core/kubernetes/chart.ts'
import { isSample, placeName } from '../places.ts'
import type { Rule } from '../rule.ts'

export const optionHiddenByChart: Rule = {
  code: 'option-hidden-by-chart',
  level: 'warning',
  *check({ hubOptions, charts }) {
    const used = charts.filter(({ at, isOfficial }) => isOfficial && !isSample(at))
    const [first] = used
    if (first === undefined) return
    for (const { text: option, at } of hubOptions) {
      // Any file may be the last that Helm is given.
      if (used.some(({ switches }) => hiddenOptions([option], { [SWITCHES]: switches }).length === 0)) continue
      const text = `${option} in Vault is hidden by the chart's ${variableOfOption(option)} (${placeName(first.at)})`
      yield { at, id: option, text }
    }
  },
}
