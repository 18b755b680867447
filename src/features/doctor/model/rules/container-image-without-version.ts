/**
 * Finds images without a pinned version. Images that the project builds itself are skipped. Pinning matters most for
 * Airflow and Vault, because an unplanned upgrade migrates their stored data.
 */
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
          text: `the image ${id} is not pinned to a version`,
          level: /(?:^|\/)(?:airflow|vault|openbao)(?::|$)/.test(id) ? noteInDevelopment(at) : 'note',
        }
  },
}
