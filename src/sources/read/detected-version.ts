/**
 * The versions of Airflow and of its HashiCorp provider that a source names. This file finds them in tags of images and
 * in pins of packages; a database tells its version by its tables. `chosen-versions.ts` chooses from all of them. Pure.
 *
 * Invariant: a tag counts only for images whose tag is known to be Airflow's version. People may number their own
 * images otherwise.
 */
import { supportedRelease } from '../../airflow/index.ts'
import { decodeText, type TextFile } from './text-files.ts'
import type { DetectedVersion } from './found.ts'

const OFFICIAL = /(?:^|\/)(?:apache\/airflow|bitnami\w*\/airflow(?:-\w+)?|astronomer\/ap-airflow)$/
/** Astronomer's images. From Airflow 3.0 on their tags begin with its version: `runtime:3.0-4`. */
const ASTRO = /(?:^|\/)(?:astronomer\/astro-runtime(?:-dev)?|astrocrpublic\.azurecr\.io\/runtime)$/

/**
 * Airflow's version in the name of an image: 2.9.3 in `apache/airflow:slim-2.9.3-python3.11@sha256:…`. Undefined where
 * the tag does not tell.
 */
export function imageVersion(image: string): string | undefined {
  const [name = ''] = image.trim().split('@', 1)
  const [, repository = '', tag = ''] = /^(.+?):([^:/]+)$/.exec(name) ?? []
  if (OFFICIAL.test(repository)) return versionIn(tag.replace(/^slim-/, ''))
  if (!ASTRO.test(repository)) return undefined
  const [, old] = /^(\d+)\.\d+\.\d+/.exec(tag) ?? []
  // Runtime 4.x.y to 13.x.y were Airflow 2.2 to 2.11.
  return old === undefined ? versionIn(tag) : `2.${Number(old) - 2}`
}

/**
 * The version at the beginning of a tag: `2.9.3` of `2.9.3-python3.11`. Airflow 1 does not count, because it cannot
 * read secrets from Vault as Plenum stores them.
 */
export function versionIn(tag: string): string | undefined {
  return /^v?([2-9]\.\d{1,3}(?:\.\d{1,3})?)(?!\d)/.exec(tag)?.[1]
}

const PIN =
  /(?<![\w-])apache[-_.]airflow(?<provider>[-_.]providers[-_.]hashicorp)?(?:[-_.]core)?(?:\[[^\]]*\])?\s*={2,3}\s*(?<version>\d[\w.]*)/gi
/** `--constraint https://…/constraints-2.9.3/constraints-3.11.txt` */
const CONSTRAINTS = /\/constraints-(?<version>\d[\d.]+)\//g

/** The versions that a text for pip pins, such as a command or a line of requirements. */
export function pinnedVersions(text: string, where: string): DetectedVersion[] {
  return [...text.matchAll(PIN), ...text.matchAll(CONSTRAINTS)].flatMap(({ groups }): DetectedVersion[] => {
    const version = versionIn(groups?.['version'] ?? '')
    const of = groups?.['provider'] === undefined ? 'airflow' : 'provider'
    return version === undefined ? [] : [{ of, versions: [version], where }]
  })
}

/** The versions in a file of requirements or constraints. */
export function requiredVersions(file: TextFile): DetectedVersion[] {
  return decodeText(file)
    .text.split(/\r?\n/)
    .flatMap((line, index) => pinnedVersions(line.replace(/(?:^|\s)#.*$/, ''), `${file.shown}:${index + 1}`))
}

/** The supported versions among those that one place has, such as a Python environment. */
export function versionsAt(
  where: string,
  found: Readonly<Record<DetectedVersion['of'], string | undefined>> | undefined,
): DetectedVersion[] {
  return (['airflow', 'provider'] as const).flatMap((of) => {
    const version = supportedRelease(found?.[of], of)
    return version === undefined ? [] : { of, versions: [version], where }
  })
}
