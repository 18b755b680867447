/** What stays as it is, because a comment silences doctor's finding on it. Pure. */
import { objectOfName, type Use } from '../../../sources/dags/index.ts'
import type { DoctorFinding } from '../../doctor/index.ts'

const ON_READS = /^dag-(?:reads|replaces)-|^secret-read-from-environment$/

export function isAcceptedRead(silenced: readonly DoctorFinding[], read: Use): boolean {
  return silenced.some(({ code, at, id }) =>
    // That finding has one place for all parts. Its id is their password, without which they become no connection.
    code === 'connection-kept-as-loose-values'
      ? id === read.id
      : ON_READS.test(code) && at?.file === read.file && at.line === read.line,
  )
}

/** The connections and variables whose password may stand in one of `files`, each with its pattern for `--except`. */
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

/** The names of the dev servers that may stay in this compose file. */
export function acceptedServers(silenced: readonly DoctorFinding[], file: string): string[] {
  return silenced.flatMap(({ code, at, id }) => (code === 'vault-dev-server' && at?.file === file ? (id ?? []) : []))
}
