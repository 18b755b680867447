/**
 * Finds the code and settings whose `plenum doctor` findings are suppressed by a comment. Neither `doctor --fix` nor
 * `plenum adopt` edits them. Pure.
 */
import { objectOfName, type Use } from '../../../sources/dags/index.ts'
import type { DoctorFinding } from '../../doctor/index.ts'

const ON_READS = /^dag-(?:reads|replaces)-|^secret-read-from-environment$/

export function isAcceptedRead(silenced: readonly DoctorFinding[], read: Use): boolean {
  return silenced.some(({ code, at, id }) =>
    // A `connection-kept-as-loose-values` finding covers several variables but has only one location. So match it by
    // its ID, which is the name of the password variable.
    code === 'connection-kept-as-loose-values'
      ? id === read.id
      : ON_READS.test(code) && at?.file === read.file && at.line === read.line,
  )
}

/**
 * A comment can suppress the `plenum doctor` finding about a committed password. Returns the entries in `files` that
 * have such a comment, each with an `--except` pattern that matches it.
 */
export function acceptedEntries(
  silenced: readonly DoctorFinding[],
  files: readonly string[],
): { readonly where: string; readonly pattern: string }[] {
  return silenced.flatMap(({ code, at, where, id = '' }) => {
    const isMeant = code === 'connection-password-in-repository' && at !== undefined && files.includes(at.file)
    const object = isMeant ? objectOfName(id) : undefined
    return object === undefined ? [] : { where, pattern: `${object.kind}:${object.id}` }
  })
}

/** Returns the names of the Vault dev servers in `file` that a comment tells `plenum doctor` to ignore. */
export function acceptedServers(silenced: readonly DoctorFinding[], file: string): string[] {
  return silenced.flatMap(({ code, at, id }) => (code === 'vault-dev-server' && at?.file === file ? (id ?? []) : []))
}
