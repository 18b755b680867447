/**
 * Removes duplicate findings and locations. Duplicates arise because one `.env` file may be read three times: as an
 * import source, for interpolation in compose files, and as a service's env file. Each parser then reports the same
 * mistake. No side effects.
 */
import type { Finding } from './found.ts'

/**
 * Merges findings that have the same code, location and id. The most severe of the duplicates is kept, and takes the
 * position of the first duplicate.
 */
export function dedupe(findings: readonly Finding[]): readonly Finding[] {
  const once = new Map<string, Finding>()
  for (const finding of findings) {
    const key = JSON.stringify([finding.code, lineOf(finding.where), finding.id])
    const known = once.get(key)
    if (known === undefined || (known.severity === 'warning' && finding.severity === 'error')) once.set(key, finding)
  }
  return [...once.values()]
}

/** Removes duplicate locations. `.env:5:1` counts as a duplicate of `.env:5`. */
export function dedupeLocations(where: readonly string[]): readonly string[] {
  const all = new Set(where)
  return [...all].filter((place) => lineOf(place) === place || !all.has(lineOf(place)))
}

/** Shortens `.env:5:1` to `.env:5`, because a location in column 1 refers to the whole line. */
function lineOf(where: string): string {
  return where.replace(/(?<=:\d+):1$/, '')
}
