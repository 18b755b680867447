/**
 * Compares the latest versions of entries across environments. Changes nothing.
 *
 * Invariant: each value is replaced by a keyed digest as soon as it is read. The key is generated for this run and
 * never leaves the process.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { fingerprint, type FingerprintKey, fingerprintKey, visible } from '../../base/sensitive/index.ts'
import type { Values } from '../../core/entries/content.ts'
import { fieldsOf } from '../../hub/index.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import { parseName } from '../../core/entries/find.ts'
import { splitEnvVarName } from '../../hub/env-var-name.ts'
import { settingFields } from '../../hub/env-vars.ts'
import { mustDiffer } from '../../hub/field-secrecy.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { withStep } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import {
  type Column,
  type ComparedEnvVar,
  type Digested,
  type EnvironmentComparison,
  matrixOf,
  type SecretLocation,
} from '../../hub/comparison.ts'
import { addressOfEntry, newestData, requireSeen, type Side, type SideOptions, withSide } from './side.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface CompareEnvironmentsOptions extends SideOptions {
  /** The project to compare. Defaults to the whole hub. */
  readonly project?: string | undefined
  /** The entries and environment variables to compare. Defaults to all. */
  readonly names?: readonly string[] | undefined
  /** Unlike with `names`, the other entries are not read, so a secret that they share is not found. Default: all. */
  readonly includes?: ((entry: Entry) => boolean) | undefined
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
    columns.push(await withSide(hub, { ...options, all, readOnly: true }, (side) => readColumn(side, options, key)))
  }
  const { names = [] } = options
  return names.length === 0 ? matrixOf(columns) : narrowed(columns, names)
}

/** A variable is compared by itself, but its value counts as shared with whichever entry has the same one. */
function narrowed(columns: readonly Column[], names: readonly string[]): EnvironmentComparison {
  const { envVars = [], ...whole } = matrixOf(columns)
  const wanted = names.map((name) => {
    const [{ kind, id }, variable] = [parseName(name), splitEnvVarName(name)]
    const entries = whole.entries.filter((one) => one.id === id && one.kind === (kind ?? one.kind))
    const isNamed = (one: ComparedEnvVar): boolean =>
      one.name === variable.name && (variable.project === undefined || one.id.startsWith(`${variable.project}/`))
    const variables = entries.length > 0 ? [] : envVars.filter(isNamed)
    if (entries.length + variables.length > 0) return { entries, variables }
    throw new CommandError('entry-unknown', `${visible(name)} is no environment, entry or environment variable`, {
      hint: `run ${plenum('list')} to see the names. For a variable that is a connection's field, name the connection`,
      status: 2,
    })
  })
  const entries = [...new Set(wanted.flatMap((one) => one.entries))]
  const isWhole = ({ kind, id }: Pick<Entry, 'kind' | 'id'>): boolean =>
    entries.some((one) => one.kind === kind && one.id === id)
  const variables = envVars.filter((one) => isWhole(one) || wanted.some((it) => it.variables.includes(one)))
  const isWanted = (place: SecretLocation): boolean =>
    isWhole(place) || variables.some(({ id, name }) => id === place.id && name === place.envVar)
  return {
    ...whole,
    entries,
    envVars: variables,
    sharedSecrets: whole.sharedSecrets.filter((all) => all.some(isWanted)),
  }
}

async function readColumn(
  side: Side,
  { project, includes }: CompareEnvironmentsOptions,
  key: FingerprintKey,
): Promise<Column> {
  const { environment, observer, client } = side
  const isWanted = (entry: Entry): boolean =>
    includes?.(entry) !== false &&
    (project === undefined || entry.project === project) &&
    (entry.declared !== undefined || isLive(entry.stored))
  await requireSeen(side, isWanted)
  const wanted = [...side.entries.values()].filter(isWanted)
  let done = 0
  return withStep(observer, `read ${environment}`, async (onProgress) => {
    const entries = await mapBounded(wanted, client.pace, async (entry): Promise<[string, Digested]> => {
      const { kind, id, declared } = entry
      const data = await newestData(side, entry)
      done += 1
      onProgress(done, wanted.length)
      const fields = data && digests(entry, fieldsOf(entry, data), key)
      const envVars = kind === 'secret' ? declared?.envVars : undefined
      return [addressOfEntry(entry), { kind, id, isDeclared: declared !== undefined, fields, envVars }]
    })
    return { environment, entries: new Map(entries) }
  })
}

function digests(entry: Entry, fields: Values, key: FingerprintKey): Digested['fields'] {
  const type = typeOf(entry, fields)
  const settings = settingFields(entry.declared?.envVars)
  return new Map(
    [...fields].map(([field, value]) => {
      const source = entry.declared?.fields.get(field)
      return [
        field,
        {
          digest: fingerprint(value, key),
          isSecret: !settings.has(field) && mustDiffer({ ...entry, type, field, source }, value),
        },
      ]
    }),
  )
}
