/** Detects that a folder's store is missing or belongs to another folder, so that no empty store takes its place. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { fieldsIn } from '../../../base/json/record.ts'
import { MAX_FILE_SIZE, readStoredRecord } from '../../../base/text/index.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
import { realPath } from '../../../base/system/programs.ts'
import type { MissingStore } from '../embedded/missing-store.ts'
import type { OpenHub } from '../open-hub.ts'
import { DATA_FILES } from './definition.ts'
import { requireNoEarlierStore } from './earlier-store.ts'
import { storeInServiceFile } from './files.ts'
import {
  listStoreRecords,
  ownerFields,
  readStoreRecord,
  servicePaths,
  serviceRecords,
  type StoreRecord,
} from './store.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

/** @throws {CommandError} */
export function checkServiceStore(hub: OpenHub): void {
  requireOwnStore(hub)
  requireNoEarlierStore(hub)
  const loss = findServiceLoss(hub)
  if (loss !== undefined) throw new CommandError(loss.code, loss.message, { hint: loss.hint })
}

/** @throws {CommandError} if the folder was moved or copied, and the user has not decided about its store */
export function requireOwnStore(hub: OpenHub): void {
  const other = findOthersStore(hub)
  if (other === undefined) return
  throw new CommandError('store-untrusted', describeOthersStore(other), {
    hint: `to move the store to this folder, run ${plenum('up', hub.environment)} (pass --trust when not running in a terminal)\n${startOver(hub)}`,
  })
}

/** Returns the record of the folder that this one seems to be moved or copied from. */
export function findOthersStore(hub: OpenHub): StoreRecord | undefined {
  const own = readStoreRecord(hub)
  if (own !== undefined && own.state !== 'released') return undefined
  const records = listStoreRecords(hub.config).filter(({ environment }) => environment === hub.environment)
  const ready = records.filter(({ state }) => state === 'ready')
  const named = own?.id ?? storeInServiceFile(hub)
  if (named !== undefined) return [...ready, ...records].find(({ id, state }) => id === named && state !== 'new')
  // A new hub, or one that is only now getting the service, has lost nothing.
  if (hub.isUpgrading === true || !existsSync(hub.hub.file)) return undefined
  // After a move and `git clean`, only the hub's name is left. Offer the store that was used last.
  const usedAt = ({ id }: StoreRecord): number =>
    statSync(servicePaths(hub.config, id).auditLog, { throwIfNoEntry: false })?.mtimeMs ?? 0
  return ready
    .filter((record) => record.hub === ownerFields(hub).hub && isAbandoned(record))
    .toSorted((a, b) => usedAt(b) - usedAt(a))[0]
}

/** Looks for plenum.yaml, because Docker recreates the folders that old containers mount. */
function isAbandoned({ file }: StoreRecord): boolean {
  return !existsSync(file) || realPath(dirname(file)) !== dirname(file)
}

export function describeOthersStore(record: StoreRecord): string {
  const fate = isAbandoned(record) ? 'was moved or deleted' : 'loses the store if this folder takes it'
  return `the store for ${record.environment} belongs to ${dirname(record.file)}, which ${fate}`
}

/** Describes what is missing of a store that this folder had. */
export function findServiceLoss(hub: OpenHub): MissingStore | undefined {
  const record = readStoreRecord(hub)
  const id = record?.id ?? storeInServiceFile(hub)
  if (id === undefined || record?.state === 'new' || findOthersStore(hub) !== undefined) return undefined
  const { raft, sealKey } = servicePaths(hub.config, id)
  const hasData = DATA_FILES.every((name) => hasContent(join(raft, name)))
  const hasKey = hasContent(sealKey)
  if (hasData && hasKey && record !== undefined) return undefined
  const [what, where] = hasData ? (hasKey ? ['record', serviceRecords(hub)] : ['key', sealKey]) : ['data', raft]
  const restore = (from: string): string =>
    `to restore a backup, run \`${commandLine('backup restore', hub.environment)} --from ${shellQuote(from)} --identity KEY_FILE --overwrite\``
  return {
    code: 'store-vanished',
    message: `the ${what} of the store for ${hub.environment} is missing from ${where}`,
    hint: [
      'if you changed HOME, XDG_CONFIG_HOME or XDG_DATA_HOME, change it back',
      ...(hasKey ? [] : [`if you have a copy of the key, put it at ${sealKey}`]),
      ...backupLocations(hub).map(restore),
      startOver(hub),
    ].join('\n'),
    isError: true,
  }
}

export function hasContent(file: string): boolean {
  return (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 0
}

/** Reads the file of core/backups/known-destinations.ts, which this layer cannot import. */
function backupLocations(hub: OpenHub): string[] {
  const file = join(serviceRecords(hub), `destinations.${hub.environment}.json`)
  const known = readStoredRecord(file, MAX_FILE_SIZE)?.['destinations']
  const addresses = (Array.isArray(known) ? known : [])
    .map((one) => fieldsIn(one)['address'])
    .filter((address) => typeof address === 'string')
  return addresses.length > 0 ? addresses : ['LOCATION']
}

function startOver(hub: OpenHub): string {
  return `to start with an empty store, run ${plenum('init --new-store', hub.environment)}`
}
