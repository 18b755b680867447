/**
 * Finds Airflow options that are stored in Vault but overridden by the official Helm chart. The chart sets some
 * environment variables by default, and Airflow gives those variables precedence over Vault.
 */
import { variableOfOption } from '../../../../airflow/option-variables.ts'
import { hiddenOptions, BUILT_IN_VARIABLES_KEY } from '../../../../core/kubernetes/chart.ts'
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
      // By default, the chart sets an environment variable that overrides this option. Doctor does not know which
      // values file takes precedence, so it reports the option only if every values file leaves that variable enabled.
      if (used.some(({ switches }) => hiddenOptions([option], { [BUILT_IN_VARIABLES_KEY]: switches }).length === 0))
        continue
      const text = `the option ${option} in Vault is ignored, because the Helm chart sets ${variableOfOption(option)} (${placeName(first.at)})`
      yield { at, id: option, text }
    }
  },
}
