/**
 * Detects the Airflow version in Helm values. For the official chart, reads `airflowVersion` and the image. For the
 * User-Community chart, reads `airflow.image`.
 */
import { imageVersion, versionIn } from '../detected-version.ts'
import type { DetectedVersion } from '../found.ts'
import { isNothing, type MergedMap, placedBelow } from './merge.ts'
import { formatYamlLocation } from '../yaml-file.ts'

/** The keys that set each image's tag and repository. As in the charts' templates, the first key that is set wins. */
const IMAGES: readonly (readonly [tags: readonly string[], repositories: readonly string[]])[] = [
  [
    ['images.airflow.tag', 'defaultAirflowTag'],
    ['images.airflow.repository', 'defaultAirflowRepository'],
  ],
  [['image.tag'], ['image.repository']],
]

export function chartVersions(root: MergedMap): DetectedVersion[] {
  const textAt = (path: string): { readonly text: string; readonly where: string } | undefined => {
    const placed = placedBelow(root, path.split('.'))
    if (placed?.node.kind !== 'scalar' || isNothing(placed.node) || placed.node.text === '') return undefined
    return { text: placed.node.text, where: formatYamlLocation(placed) }
  }
  const firstOf = (paths: readonly string[]): ReturnType<typeof textAt> =>
    paths.map(textAt).find((one) => one !== undefined)
  const images = IMAGES.map(([tags, repositories]) => {
    const tag = firstOf(tags)
    const repository = firstOf(repositories)?.text ?? 'apache/airflow'
    return { version: imageVersion(`${repository}:${tag?.text ?? ''}`), where: tag?.where }
  })
  const declared = textAt('airflowVersion')
  return [...images, { version: versionIn(declared?.text ?? ''), where: declared?.where }].flatMap(
    ({ version, where }) =>
      version === undefined || where === undefined ? [] : [{ of: 'airflow' as const, versions: [version], where }],
  )
}
