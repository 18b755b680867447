/**
 * Detects the versions of Airflow and its HashiCorp provider from image tags and pinned packages. When importing a
 * database, the Airflow version is detected from the tables instead. `chosen-versions.ts` chooses among all detected
 * versions. No side effects.
 *
 * Invariant: only the tags of known Airflow images are read as Airflow versions. Custom images may use their own
 * numbering.
 */
import { supportedRelease } from '../../airflow/index.ts'
import { decodeLossy, type TextFile } from './text-files.ts'
import type { DetectedVersion } from './found.ts'

const OFFICIAL = /(?:^|\/)(?:apache\/airflow|bitnami\w*\/airflow(?:-\w+)?|astronomer\/ap-airflow)$/
/** Matches Astronomer's images. Since Airflow 3.0 their tags start with the Airflow version, as in `runtime:3.0-4`. */
const ASTRO = /(?:^|\/)(?:astronomer\/astro-runtime(?:-dev)?|astrocrpublic\.azurecr\.io\/runtime)$/

/**
 * Returns the Airflow version in an image name, such as 2.9.3 for `apache/airflow:slim-2.9.3-python3.11@sha256:…`.
 * Returns undefined if the tag does not show the version.
 */
export function imageVersion(image: string): string | undefined {
  const [name = ''] = image.trim().split('@', 1)
  const [, repository = '', tag = ''] = /^(.+?):([^:/]+)$/.exec(name) ?? []
  if (OFFICIAL.test(repository)) return versionIn(tag.replace(/^slim-/, ''))
  if (!ASTRO.test(repository)) return undefined
  const [, old] = /^(\d+)\.\d+\.\d+/.exec(tag) ?? []
  // Astro Runtime 4.x.y to 13.x.y correspond to Airflow 2.2 to 2.11.
  return old === undefined ? versionIn(tag) : `2.${Number(old) - 2}`
}

/**
 * Returns the version at the start of a tag, such as `2.9.3` for `2.9.3-python3.11`. Airflow 1 is ignored, because it
 * cannot read the format that Plenum uses for secrets in Vault.
 */
export function versionIn(tag: string): string | undefined {
  return /^v?([2-9]\.\d{1,3}(?:\.\d{1,3})?)(?!\d)/.exec(tag)?.[1]
}

const PIN =
  /(?<![\w-])apache[-_.]airflow(?<provider>[-_.]providers[-_.]hashicorp)?(?:[-_.]core)?(?:\[[^\]]*\])?\s*={2,3}\s*(?<version>\d[\w.]*)/gi
/** Matches a constraints URL, as in `--constraint https://…/constraints-2.9.3/constraints-3.11.txt`. */
const CONSTRAINTS = /\/constraints-(?<version>\d[\d.]+)\//g

/** Returns the versions pinned in a pip command or in a line of a requirements file. */
export function pinnedVersions(text: string, where: string): DetectedVersion[] {
  return [...text.matchAll(PIN), ...text.matchAll(CONSTRAINTS)].flatMap(({ groups }): DetectedVersion[] => {
    const version = versionIn(groups?.['version'] ?? '')
    const of = groups?.['provider'] === undefined ? 'airflow' : 'provider'
    return version === undefined ? [] : [{ of, versions: [version], where }]
  })
}

/** Returns the versions pinned in a requirements or constraints file. */
export function requiredVersions(file: TextFile): DetectedVersion[] {
  return decodeLossy(file)
    .split(/\r?\n/)
    .flatMap((line, index) => pinnedVersions(line.replace(/(?:^|\s)#.*$/, ''), `${file.shown}:${index + 1}`))
}

/** Returns the versions found at one location, such as a Python environment. Unsupported versions are omitted. */
export function versionsAt(
  where: string,
  found: Readonly<Record<DetectedVersion['of'], string | undefined>> | undefined,
): DetectedVersion[] {
  return (['airflow', 'provider'] as const).flatMap((of) => {
    const version = supportedRelease(found?.[of], of)
    return version === undefined ? [] : { of, versions: [version], where }
  })
}
