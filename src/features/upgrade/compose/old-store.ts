/** Finds and reads the Vault that a project used before `vault: service`. Changes nothing in it. */
import { existsSync } from 'node:fs'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { locateInHub } from '../../../core/apply/locate.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { hasStore } from '../../../core/runtime/store-location.ts'
import { ownFolder } from '../../../hub/index.ts'
import { projectOf } from '../../adopt/index.ts'
import { type Content, readContent } from './content.ts'
import { findOldKeys, findOldService, KEYS_VARIABLE, type OldService, withOldService } from './old-service.ts'
import { isSameOrAbsent, newestOf, type Original } from './replicate.ts'

export interface OldStore extends Content {
  /** Undefined for the embedded store. */
  readonly service: OldService | undefined
  /** Where the data is, for messages. */
  readonly where: string
  /** What does not move. */
  readonly warnings: readonly string[]
}

export const asEmbedded = (hub: OpenHub): OpenHub => ({ ...hub, target: { kind: 'embedded' } })

/**
 * Returns the store that this folder's Airflow read, or undefined if it has no data on this machine.
 * @throws {CommandError} `store-vanished` if only the embedded store is left of the `compose` environment
 */
export async function readOldStore(hub: OpenHub, options: OperationOptions): Promise<OldStore | undefined> {
  const dev = await readEmbedded(hub, options)
  const project = projectOf(hub)
  const recorded = project.draft.variable(KEYS_VARIABLE)
  // An undone adoption leaves the keys behind, but removes the variable.
  const isAbandoned = dev !== undefined && recorded === '' && existsSync(project.at(project.draft.dotenv))
  const keys = isAbandoned ? undefined : findOldKeys(hub, recorded)
  if (keys === undefined) return dev && describe(hub, dev, undefined, [])
  const service = await findOldService(hub, project, keys)
  const served = service && (await withOldService(hub, service, (client) => readContent(hub, client, options.signal)))
  if (served === undefined && dev === undefined) return undefined
  if (served === undefined)
    throw new CommandError('store-vanished', 'the Vault of the old compose environment has no data on this machine', {
      hint: `restore its volume. To use the embedded store instead, whose values may be outdated, rename ${keys}`,
    })
  // Adopt kept its undo records in the embedded store.
  const undo = dev?.records.filter(({ path }) => path.startsWith(`${ownFolder(hub.hub)}/undo/`)) ?? []
  const newest = new Map(served.entries.map((one) => [one.path, newestOf(one)]))
  const differing = dev?.entries.filter((one) => !isSameOrAbsent(newestOf(one), newest.get(one.path))) ?? []
  return describe(hub, { ...served, records: [...served.records, ...undo] }, service, differing)
}

async function readEmbedded(hub: OpenHub, { observer, signal }: OperationOptions): Promise<Content | undefined> {
  if (!hasStore(hub.run.home)) return undefined
  const { serveInMemoryCopy } = await import('../../../core/runtime/embedded/embedded.ts')
  const copy = await serveInMemoryCopy(asEmbedded(hub), observer)
  try {
    return await copy.asRoot((client) => readContent(hub, client, signal))
  } finally {
    await copy.close()
  }
}

export function namesAt({ hub }: OpenHub, originals: readonly Original[]): string[] {
  return originals.map(({ path }) => locateInHub(hub, path)?.id ?? path)
}

function describe(hub: OpenHub, content: Content, service: OldService | undefined, differing: Original[]): OldStore {
  const where = service === undefined ? shown(hub.run.vault) : `the volume ${service.volume}`
  const about = (names: readonly string[], text: string): string[] =>
    names.length === 0 ? [] : [`${names.join(', ')}: ${text}`]
  const partial = content.entries.filter((one) => one.values.size < one.versions.length)
  const warnings = [
    'tokens, secret IDs, the audit log, and mounts or policies that you added yourself stay in the old store',
    ...about(content.people, `people do not move; invite them again with ${plenum('people add')}`),
    ...about(namesAt(hub, partial), 'deleted versions do not move, and can be restored only in the old store'),
    ...about(
      namesAt(hub, differing),
      `different in the embedded store of ${hub.environment}, which Airflow did not read; only the values of compose move`,
    ),
  ]
  return { ...content, service, where, warnings }
}
