/**
 * Removes repetitions from findings and places. One `.env` may be read three times (as a source, for the variables of
 * compose files, and as an env file of services), and each reader finds the same mistake in the same line. Pure.
 */
import type { Finding } from './found.ts'

/** Keeps one of several findings with the same code, place and name: the most severe, at the position of the first. */
export function dedupe(findings: readonly Finding[]): readonly Finding[] {
  const once = new Map<string, Finding>()
  for (const finding of findings) {
    const key = JSON.stringify([finding.code, lineOf(finding.where), finding.id])
    const known = once.get(key)
    if (known === undefined || (known.severity === 'warning' && finding.severity === 'error')) once.set(key, finding)
  }
  return [...once.values()]
}

/** Keeps each place once, also where one reader gives only its line (`.env:5`) and another its column (`.env:5:1`). */
export function placesOnce(where: readonly string[]): readonly string[] {
  const all = new Set(where)
  return [...all].filter((place) => lineOf(place) === place || !all.has(lineOf(place)))
}

/** Shortens `.env:5:1` to `.env:5`: what begins in the first column is the whole line. */
function lineOf(where: string): string {
  return where.replace(/(?<=:\d+):1$/, '')
}
