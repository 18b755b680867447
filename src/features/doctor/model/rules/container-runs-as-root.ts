/** Finds root where a file asks for it. A service that only prepares folders needs it, as `airflow-init` does. */
import { noteOutsideAirflow } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerRunsAsRoot: Rule = {
  code: 'container-runs-as-root',
  level: 'warning',
  *check({ users, services, images }) {
    for (const { text, at, service } of users) {
      if (!/^(?:root|0)(?::|$)/.test(text) || /(?:^|[-_])(?:init|setup)(?:[-_]|$)/.test(service ?? '')) continue
      const bases = images.filter((image) => image.at.file === at.file)
      const isAirflow =
        service === undefined
          ? bases.length === 0 || bases.some((image) => /airflow|astro/.test(image.text))
          : services.some((one) => one.name === service && one.isAirflow)
      yield { at, text: 'the user is root', level: noteOutsideAirflow({ isAirflow }, at) }
    }
  },
}
