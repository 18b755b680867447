/**
 * Finds the code and settings whose `plenum doctor` findings are suppressed by a comment. `plenum adopt` leaves them
 * unchanged. Pure.
 */
import { objectOfName, type Use } from '../../../sources/dags/index.ts'
import type { DoctorFinding } from '../../doctor/index.ts'

const ON_READS = /^dag-(?:reads|replaces)-|^secret-read-from-environment$/

export function isAcceptedRead(silenced: readonly DoctorFinding[], read: Use): boolean {
  return silenced.some(({ code, at, id }) =>
    // Match this finding by ID, not by location, because it has only one location for all of a connection's fields. The
    // ID is the name of the password variable. Skipping that variable skips the whole connection, because `plenum
    // adopt` never builds a connection without its password.
    code === 'connection-kept-as-loose-values'
      ? id === read.id
      : ON_READS.test(code) && at?.file === read.file && at.line === read.line,
  )
}

/**
 * Returns the connections and variables in `files` whose password finding is suppressed by a comment. Each result
 * includes an `--except` pattern that matches the entry.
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

/** Returns the names of the Vault dev servers in this compose file whose finding is suppressed by a comment. */
export function acceptedServers(silenced: readonly DoctorFinding[], file: string): string[] {
  return silenced.flatMap(({ code, at, id }) => (code === 'vault-dev-server' && at?.file === file ? (id ?? []) : []))
}
