/**
 * Reads the environment variables, files and Vault paths that a project used as value sources in earlier runs of
 * `plenum apply`.
 */
import { resolve } from 'node:path'
import * as z from 'zod'
import { catalogPath, type Hub, type SourceReference, vaultNameOf } from '../../hub/index.ts'
import { readSecret, type VaultClient } from '../../vault/index.ts'
import { MAX_PARTS, parsePart, readAppliedCatalog } from './applied-catalog.ts'
import { unlessDenied } from './unreadable.ts'

const REFERENCE = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('env'), name: z.string() }),
  z.object({ kind: z.literal('file'), path: z.string() }),
  z.object({ kind: z.literal('vault'), path: z.string(), field: z.string() }),
])

/** The number of versions that Vault keeps by default. */
const MAX_VERSIONS = 10

/**
 * Returns the references that a project declared when `plenum apply` last ran for all projects. Returns undefined if no
 * such run is recorded.
 * @throws {VaultError}
 */
export async function readAppliedReferences(
  client: VaultClient,
  hub: Hub,
  project: string,
  signal: AbortSignal,
): Promise<SourceReference[] | undefined> {
  const entries = await readAppliedCatalog(client, hub, vaultNameOf(hub, project), signal)
  return entries && referencesIn(hub, entries)
}

/**
 * Returns the references in each version of a project's catalog (its entry list in Vault), with the version's creation
 * time. The project's team can edit the catalog, but cannot forge the times, because Vault sets them.
 * @throws {VaultError}
 */
export async function readClaimTimes(
  client: VaultClient,
  hub: Hub,
  project: string,
  signal: AbortSignal,
): Promise<{ readonly reference: SourceReference; readonly at: number }[]> {
  const claims = []
  for (let part = 1; part <= MAX_PARTS; part += 1) {
    const path = catalogPath(hub.name, vaultNameOf(hub, project), part)
    const read = (version?: number) =>
      unlessDenied(() => readSecret(client, hub.vault.mount, path, { version, signal }))
    const newest = await read()
    if (newest === 'hidden' || newest.kind !== 'found') break
    const older = Array.from(
      { length: Math.min(newest.version, MAX_VERSIONS) - 1 },
      (_, back) => newest.version - back - 1,
    )
    for (const one of [newest, ...(await Promise.all(older.map(read)))]) {
      if (one === 'hidden' || one.kind !== 'found') continue
      const references = referencesIn(hub, parsePart(one.data.reveal()['json'])?.entries ?? [])
      claims.push(references.map((reference) => ({ reference, at: one.createdAt })))
    }
  }
  return claims.flat()
}

function referencesIn({ folder }: Hub, entries: readonly { readonly fields: object }[]): SourceReference[] {
  return entries
    .flatMap(({ fields }) => Object.values(fields).flatMap((one) => REFERENCE.safeParse(one).data ?? []))
    .map((one) => (one.kind === 'file' ? { ...one, path: resolve(folder, one.path) } : one))
}
