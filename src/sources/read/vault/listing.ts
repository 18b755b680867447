/**
 * Lists all secrets under a folder of the source Vault, and checks that the mount has the expected KV version.
 *
 * With the wrong KV version, a list request returns no keys instead of an error. A folder that looks empty is therefore
 * checked with both versions.
 *
 * The import fails if the token cannot list the top folder. A subfolder that cannot be listed is reported and skipped.
 */
import { type ConcurrencyLimit, mapBounded } from '../../../base/concurrency/index.ts'
import { listPlainSecrets, listSecrets, type VaultClient, VaultError } from '../../../vault/index.ts'
import { type Finding, ImportError } from '../found.ts'

export type KvVersion = 1 | 2

export interface ListingOptions {
  readonly mount: string
  /** The folder to list, without leading or trailing slashes. If empty, the whole mount is listed. */
  readonly prefix: string
  readonly version: KvVersion
  readonly concurrency: ConcurrencyLimit
  readonly signal: AbortSignal | undefined
}

export interface Listing {
  /** The paths of the secrets, relative to the mount and sorted by code unit. */
  readonly paths: readonly string[]
  readonly findings: readonly Finding[]
}

/**
 * The maximum folder depth. It is far above what real hubs need, and stops a broken server from causing an endless
 * listing.
 */
const MAX_DEPTH = 64

/**
 * Lists all secrets under the prefix, recursively.
 * @throws {ImportError} 'import-vault-mount', 'import-vault-denied' or 'import-vault-version'. Other failures throw a
 * VaultError.
 */
export async function listSource(client: VaultClient, options: ListingOptions): Promise<Listing> {
  const { prefix, concurrency } = options
  const base = prefix === '' ? '' : `${prefix}/`
  const first = await children(client, options, options.version, prefix)
  if (first.kind !== 'keys' || first.keys.length === 0) {
    await checkVersion(client, options)
    if (first.kind === 'refused') throw refusal(options, first.error)
    return { paths: [], findings: [] }
  }
  const paths: string[] = []
  const findings: Finding[] = []
  let level = first.keys.map((key) => `${base}${key}`).sort()
  for (let depth = 1; ; depth += 1) {
    paths.push(...level.filter((path) => !path.endsWith('/')))
    const folders = level.filter((path) => path.endsWith('/'))
    if (folders.length === 0) return { paths: paths.sort(), findings }
    if (depth > MAX_DEPTH) {
      findings.push(
        ...folders.map((folder) => folderFinding(options, folder, `it is nested more than ${MAX_DEPTH} folders deep`)),
      )
      return { paths: paths.sort(), findings }
    }
    const listed = await mapBounded(folders, concurrency, async (folder) => {
      const answer = await children(client, options, options.version, folder)
      if (answer.kind === 'keys') return answer.keys.map((key) => `${folder}${key}`)
      findings.push(folderFinding(options, folder, 'the token does not have permission to list it'))
      return []
    })
    level = listed.flat().sort()
  }
}

type Children =
  { readonly kind: 'keys'; readonly keys: readonly string[] } | { readonly kind: 'refused'; readonly error: VaultError }

const REFUSALS: ReadonlySet<string> = new Set(['vault-denied', 'vault-not-found', 'vault-unsupported'])

async function children(
  client: VaultClient,
  { mount, signal }: ListingOptions,
  version: KvVersion,
  folder: string,
): Promise<Children> {
  try {
    const list = version === 2 ? listSecrets : listPlainSecrets
    return { kind: 'keys', keys: await list(client, mount, folder, signal) }
  } catch (error) {
    if (error instanceof VaultError && REFUSALS.has(error.code)) return { kind: 'refused', error }
    throw error
  }
}

async function checkVersion(client: VaultClient, options: ListingOptions): Promise<void> {
  const other = options.version === 2 ? 1 : 2
  const answer = await children(client, options, other, options.prefix)
  if (answer.kind === 'keys' && answer.keys.length > 0) throw otherVersion(options.mount, other)
}

export function otherVersion(mount: string, found: KvVersion): ImportError {
  const message = `mount ${mount} is KV version ${found}, not version ${found === 1 ? 2 : 1}`
  return new ImportError('import-vault-version', message, { hint: `pass --kv-version ${found}` })
}

function refusal({ mount, prefix }: ListingOptions, error: VaultError): ImportError {
  const folder = prefix === '' ? mount : `${mount}/${prefix}`
  if (error.code === 'vault-denied') {
    const hint = 'grant the token list and read on this path (for KV version 2, under metadata/ and data/)'
    return new ImportError(
      'import-vault-denied',
      `the token does not have permission to list ${folder} at ${error.address}`,
      {
        hint,
        cause: error,
      },
    )
  }
  const hint = 'run `vault secrets list` to see the mounts and their types'
  const message = `${mount} is not a KV mount in the Vault at ${error.address}`
  return new ImportError('import-vault-mount', message, { hint, cause: error })
}

function folderFinding({ mount }: ListingOptions, folder: string, why: string): Finding {
  return {
    severity: 'error',
    code: 'import-vault-folder',
    where: `${mount}/${folder}`,
    id: undefined,
    text: `folder skipped: ${why}`,
    hint: 'use another token, or import the folder separately with --prefix',
  }
}
