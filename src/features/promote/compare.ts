/**
 * Compares the latest versions of entries across environments. Changes nothing.
 *
 * Invariant: each value is replaced by a keyed digest as soon as it is read. The key is generated for this run and
 * never leaves the process.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { fingerprint, type FingerprintKey, fingerprintKey } from '../../base/sensitive/index.ts'
import type { Values } from '../../core/entries/content.ts'
import { fieldsOf } from '../../hub/index.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import { mustDiffer } from '../../hub/field-secrecy.ts'
import { usageError } from '../../base/findings/failure.ts'
import { withStep } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { type Column, type Digested, type EnvironmentComparison, matrixOf } from '../../hub/comparison.ts'
import { addressOfEntry, newestData, requireSeen, type Side, type SideOptions, withSide } from './side.ts'

export interface CompareEnvironmentsOptions extends SideOptions {
  /** The project to compare. Defaults to the whole hub. */
  readonly project?: string | undefined
}

/**
 * Compares the environments. `all` contains the same hub, opened once for each environment.
 * @throws {CommandError | VaultError}
 */
export async function compareEnvironments(
  all: readonly OpenHub[],
  options: CompareEnvironmentsOptions,
): Promise<EnvironmentComparison> {
  if (all.length < 2)
    throw usageError('at least two environments are required', 'for example `plenum compare dev prod`')
  const { project } = options
  const key = fingerprintKey()
  const columns: Column[] = []
  for (const hub of all) {
    if (project !== undefined) requireProject(hub.hub, project)
    columns.push(await withSide(hub, { ...options, all, readOnly: true }, (side) => readColumn(side, project, key)))
  }
  return matrixOf(columns)
}

async function readColumn(side: Side, project: string | undefined, key: FingerprintKey): Promise<Column> {
  const { environment, observer, client } = side
  const isWanted = (entry: Entry): boolean =>
    (project === undefined || entry.project === project) && (entry.declared !== undefined || isLive(entry.stored))
  await requireSeen(side, isWanted)
  const wanted = [...side.entries.values()].filter(isWanted)
  let done = 0
  return withStep(observer, `read ${environment}`, async (onProgress) => {
    const entries = await mapBounded(wanted, client.pace, async (entry): Promise<[string, Digested]> => {
      const { kind, id, declared } = entry
      const data = await newestData(side, entry)
      done += 1
      onProgress(done, wanted.length)
      return [
        addressOfEntry(entry),
        { kind, id, isDeclared: declared !== undefined, fields: data && digests(entry, fieldsOf(entry, data), key) },
      ]
    })
    return { environment, entries: new Map(entries) }
  })
}

function digests(entry: Entry, fields: Values, key: FingerprintKey): Digested['fields'] {
  const type = typeOf(entry, fields)
  return new Map(
    [...fields].map(([field, value]) => {
      const source = entry.declared?.fields.get(field)
      return [
        field,
        { digest: fingerprint(value, key), isSecret: mustDiffer({ ...entry, type, field, source }, value) },
      ]
    }),
  )
}
