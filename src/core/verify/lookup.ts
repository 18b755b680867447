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

interface PlannedLookup extends Lookup {
  readonly path: string
  /** The paths that Airflow tries before this one. They should be empty. */
  readonly before?: readonly string[]
}

interface DeclaredLookup extends PlannedLookup {
  readonly entry: DeclaredEntry
}

/**
 * Returns a lookup for every connection, variable and option that the role should be able to read, including external
 * entries.
 */
export function lookupsOf(hub: Hub, { name, purpose }: HubRole): DeclaredLookup[] {
  const { entries, vault, airflow } = hub
  const lookup = (kind: Lookup['kind'], id: string, entry: DeclaredEntry): DeclaredLookup => {
    const { project, external, copies = [] } = entry
    const asked = kind === 'option' ? [] : lookupFoldersOf(hub, purpose, kind).map((folder) => `${folder}/${id}`)
    const path = asked.find((one) => one === entry.path || copies.includes(one)) ?? entry.path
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
  ]
}

/** Called with the result of each read of an entry or its copy. */
export type OnRead = (path: string, read: SecretRead) => void

export interface LookupOptions {
  readonly mount: string
  readonly generation: ProviderGeneration
  readonly key: FingerprintKey | undefined
  readonly signal: AbortSignal | undefined
  /** Called with the data that the lookup finds. */
  readonly onFound?: (data: SecretData) => void
  readonly onRead?: OnRead | undefined
}

export async function makeLookup(
  client: VaultClient,
  lookup: PlannedLookup,
  options: LookupOptions,
): Promise<LookupOutcome> {
  const { mount, generation, key, signal, onFound } = options
  const found = (data: SecretData): LookupOutcome => {
    onFound?.(data)
    return outcomeOfStored(lookup, data, generation, key)
  }
  try {
    for (const path of lookup.before ?? []) {
      const first = await readSecret(client, mount, path, { signal })
      if (first.kind !== 'found') continue
      const outcome = found(first.data)
      return outcome.kind === 'resolved' && !isCopy(first.customMetadata) ? { ...outcome, hiddenBy: path } : outcome
    }
    const read = await readSecret(client, mount, lookup.path, { signal })
    options.onRead?.(lookup.path, read)
    if (read.kind !== 'found') return { kind: 'missing', deleted: read.kind === 'deleted' }
    const interrupted = interruptedHistory(read.customMetadata, read.version)
    if (interrupted !== undefined) return { kind: 'failed', text: `${interrupted}: run that command again` }
    return found(read.data)
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    return error.code === 'vault-denied' ? { kind: 'denied' } : { kind: 'failed', text: error.message }
  }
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
  { kind, id }: Pick<Lookup, 'kind' | 'id'>,
  data: SecretData,
  generation: ProviderGeneration,
): AirflowReading {
  return kind === 'connection' ? readStoredConnection(id, data, generation) : readStoredVariable(data)
}
