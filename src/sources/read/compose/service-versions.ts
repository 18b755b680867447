/** Detects the Airflow version of each service from its Dockerfile, or else from its image tag. */
import { dirname } from 'node:path'
import { imageVersion } from '../detected-version.ts'
import type { DetectedVersion } from '../found.ts'
import type { TextFile, TextFiles } from '../text-files.ts'
import { dockerfileVersions } from './dockerfile-versions.ts'
import type { Service } from './service.ts'
import { settingsOf, whereIs } from './setting.ts'

/**
 * Detects versions from the compose services and from the Dockerfiles given on the command line. Each Dockerfile is
 * read only once, even if a service also uses it.
 */
export function versionsOf(
  services: Iterable<Service>,
  dockerfiles: readonly TextFile[],
  files: TextFiles,
): DetectedVersion[] {
  const built = new Set<string>()
  const fromServices = [...services].flatMap(({ image, build, args }): DetectedVersion[] => {
    const file = build === undefined ? undefined : files.read(build.dockerfile, build.context)
    if (build !== undefined && file !== undefined) {
      built.add(file.path)
      const given = settingsOf(args).flatMap(({ name, written }): [string, string][] =>
        written.kind !== 'refused' && written.value !== undefined ? [[name, written.value.reveal()]] : [],
      )
      const inside = dockerfileVersions(file, { context: build.context, args: new Map(given), files })
      if (inside.length > 0) return inside
    }
    const version = image === undefined ? undefined : imageVersion(image.text)
    return image === undefined || version === undefined
      ? []
      : [{ of: 'airflow', versions: [version], where: whereIs(image.spot) }]
  })
  const alone = dockerfiles
    .filter(({ path }) => !built.has(path))
    .flatMap((file) => dockerfileVersions(file, { context: dirname(file.path), args: new Map(), files }))
  return [...fromServices, ...alone]
}
