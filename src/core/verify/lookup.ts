/**
 * Performs one lookup the way Airflow does: sends the VaultBackend's request with Airflow's role, and parses the
 * response as the provider would.
 *
 * The provider changed its parser after version 4.7.1, so Plenum tries both parsers. The lookup succeeds if the
 * provider version in plenum.yaml can parse the entry. If only the other parser fails, Plenum warns, because the
 * provider may be upgraded later.
 */
import {
  type AirflowReading,
  type ProviderGeneration,
  readStoredConnection,
  readStoredVariable,
} from '../../airflow/index.ts'
import {
  type DeclaredEntry,
  lookupFoldersOf,
  type Hub,
  type HubRole,
  interruptedHistory,
  isCopy,
  isMeantFor,
} from '../../hub/index.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'
import { readSecret, type SecretData, type SecretRead, type VaultClient, VaultError } from '../../vault/index.ts'
import { digestsOf } from './digest.ts'
import type { Lookup, LookupOutcome } from './findings.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import { splitFieldPath } from '../../hub/field-path.ts'
import { pathForReader } from '../../hub/access/readers.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import { CHECK } from '../audit-log/record.ts'

interface PlannedLookup extends Lookup {
  readonly path: string
  /** The paths that Airflow tries before this one. They should be empty. */
  readonly before?: readonly string[]
}

interface DeclaredLookup extends PlannedLookup {
  readonly entry: DeclaredEntry
}

/**
 * Returns a lookup for every connection, variable, option and environment variable that the role should be able to
 * read, including external entries.
 */
export function lookupsOf(hub: Hub, { name, purpose }: HubRole): DeclaredLookup[] {
  const { entries, vault, airflow } = hub
  const lookup = (kind: Lookup['kind'], id: string, entry: DeclaredEntry): DeclaredLookup => {
    const { project, external } = entry
    const folders = kind === 'connection' || kind === 'variable' ? lookupFoldersOf(hub, purpose, kind) : []
    const asked = folders.map((folder) => `${folder}/${id}`)
    const path = pathForReader(hub, purpose, entry)
    const before = asked.slice(0, asked.indexOf(path))
    const role = hub.teams === undefined ? {} : { role: name }
    return { kind, id, project, entry, path, before, request: `${vault.mount}/data/${path}`, external, ...role }
  }
  const secrets = new Map(entries.flatMap((entry) => (entry.kind === 'secret' ? [[entry.id, entry]] : [])))
  return [
    ...entries.flatMap((entry) =>
      entry.kind === 'secret' || !isMeantFor(purpose, entry) ? [] : [lookup(entry.kind, entry.id, entry)],
    ),
    ...[...airflow.options].flatMap(([option, secret]) => {
      const entry = secrets.get(secret)
      return entry === undefined ? [] : [lookup('option', option, entry)]
    }),
    ...envVarsOf(hub, purpose).map((one) => ({
      ...lookup('env', one.name, one.entry),
      keys: splitFieldPath(one.field),
    })),
  ]
}

/** Called with the result of each read of an entry or its copy. */
export type OnRead = (path: string, read: SecretRead) => void

/** Reads a path for a role. `denied` is the role's 403. `hidden` means that the user's token may not find out. */
export type ReadPath = (path: string) => Promise<SecretRead | 'denied' | 'hidden'>

/** Reads with a client that logs in as the role. A rejected login throws. */
export function readAsRole(
  client: VaultClient,
  mount: string,
  signal: AbortSignal | undefined,
  purpose: 'check' | 'use' = 'check',
): ReadPath {
  return (path) =>
    readSecret(client, mount, path, { mark: purpose === 'check' ? CHECK : undefined, signal }).catch(
      (error: unknown) => {
        if (error instanceof VaultError && error.code === 'vault-denied' && !isLoginError(error)) return 'denied'
        throw error
      },
    )
}

/** Reads each path once, as the module that sets the environment variables does. */
export function readingOnce(read: ReadPath): ReadPath {
  const reads = new Map<string, ReturnType<ReadPath>>()
  return (path) => {
    const reading = reads.get(path) ?? read(path)
    reads.set(path, reading)
    return reading
  }
}

export function isLoginError({ path }: VaultError): boolean {
  return path.startsWith('auth/')
}

export interface LookupOptions {
  readonly generation: ProviderGeneration
  readonly key: FingerprintKey | undefined
  /** Called with the data that the lookup finds. */
  readonly onFound?: (data: SecretData) => void
  readonly onRead?: OnRead | undefined
  /** Called for every path that is tried, in order. */
  readonly onStep?: (path: string, result: SecretRead['kind'] | 'denied' | 'hidden') => void
}

/** @throws {VaultError} */
export async function makeLookup(
  readPath: ReadPath,
  lookup: PlannedLookup,
  options: LookupOptions,
): Promise<LookupOutcome> {
  let isHidden = false
  let deleted = false
  for (const path of [...(lookup.before ?? []), lookup.path]) {
    const read = await readPath(path)
    options.onStep?.(path, typeof read === 'string' ? read : read.kind)
    if (read === 'denied') return { kind: 'denied' }
    isHidden ||= read === 'hidden'
    if (read === 'hidden') continue
    if (path === lookup.path) options.onRead?.(path, read)
    deleted = read.kind === 'deleted'
    if (read.kind !== 'found') continue
    const interrupted = interruptedHistory(read.customMetadata, read.version)
    if (interrupted !== undefined) return { kind: 'failed', text: `${interrupted}: run that command again` }
    options.onFound?.(read.data)
    const outcome = outcomeOfStored(lookup, read.data, options.generation, options.key)
    const hides = path !== lookup.path && !isCopy(read.customMetadata)
    return outcome.kind === 'resolved' && hides ? { ...outcome, hiddenBy: path } : outcome
  }
  return isHidden ? { kind: 'untried', elsewhere: 'use a token that may read the entry' } : { kind: 'missing', deleted }
}

/** Turns Vault's error into the outcome of one lookup, so that the others can go on. */
export function outcomeOfError(error: unknown): Extract<LookupOutcome, { kind: 'denied' | 'failed' }> {
  if (!(error instanceof VaultError)) throw error
  return error.code === 'vault-denied' ? { kind: 'denied' } : { kind: 'failed', text: error.message }
}

/** Predicts the result that Airflow gets when it reads an entry with this data. Pure. */
export function outcomeOfStored(
  lookup: Lookup,
  data: SecretData,
  generation: ProviderGeneration,
  key: FingerprintKey | undefined,
): LookupOutcome {
  const reading = readAs(lookup, data, generation)
  if (reading.kind === 'lost') return { kind: 'lost', reason: reading.reason }
  const other = readAs(lookup, data, OTHER[generation].generation)
  return {
    kind: 'resolved',
    digests: key === undefined ? {} : digestsOf(reading, key),
    warning:
      other.kind === 'lost' ? `${OTHER[generation].providers} cannot read this entry: ${other.reason}` : undefined,
  }
}

const OTHER: Readonly<
  Record<ProviderGeneration, { readonly generation: ProviderGeneration; readonly providers: string }>
> = {
  constructor: { generation: 'json', providers: 'provider versions 4.7.2 and later' },
  json: { generation: 'constructor', providers: 'provider versions 4.7.1 and earlier' },
}

export function readAs(
  { kind, id, keys }: Pick<Lookup, 'kind' | 'id' | 'keys'>,
  data: SecretData,
  generation: ProviderGeneration,
): AirflowReading {
  if (keys !== undefined) {
    const value = textAtKeys(data, keys)
    return value === undefined
      ? { kind: 'lost', reason: `it has no field ${keys.join('.')}` }
      : { kind: 'variable', value }
  }
  return kind === 'connection' ? readStoredConnection(id, data, generation) : readStoredVariable(data)
}
