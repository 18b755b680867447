/**
 * Finds containers that are explicitly configured to run as root. Setup services such as `airflow-init` are exempt,
 * because they need root to prepare folders.
 */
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
      yield { at, text: 'the container runs as root', level: noteOutsideAirflow({ isAirflow }, at) }
    }
  },
}
