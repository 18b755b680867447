/** An image that the project builds itself needs no version. A new Airflow or Vault migrates its data, so these matter most. */
import { noteInDevelopment } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerImageWithoutVersion: Rule = {
  code: 'container-image-without-version',
  level: 'warning',
  *check({ images, services }) {
    const built = new Set(services.filter(({ isBuilt }) => isBuilt).map(({ image }) => image?.text))
    for (const { text: id, at } of images)
      if (!built.has(id) && !/[@${]/.test(id) && (!/:[^/]+$/.test(id) || /[:-]latest(?:-[^/]*)?$/.test(id)))
        yield {
          at,
          id,
          text: `${id} has no version`,
          level: /(?:^|\/)(?:airflow|vault|openbao)(?::|$)/.test(id) ? noteInDevelopment(at) : 'note',
        }
  },
}
