/** Finds all that the hub's files say about one entry, in its project and in the overrides of every environment. */
import {
  declarationPath,
  type DeclaredEntry,
  type Hub,
  overridePaths,
  setValue,
  type WrittenPlace,
  writtenAt,
} from '../../hub/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { copiersOf, type Entry, titleOf } from './entry.ts'
import { FileEdits } from './file-edits.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id' | 'project'>

export interface DeclarationFile extends WrittenPlace {
  /** The environment whose override it is. Undefined: the project's declaration. */
  readonly environment?: string
}

/** Where an entry may be written. One that `isOnlyHere` has nothing to do with its namesakes in other environments. */
export function possiblePlaces(open: OpenHub, entry: Named, isOnlyHere: boolean): DeclarationFile[] {
  const overrides = [...overridePaths(open.hub, entry)].map(([environment, place]) => ({ ...place, environment }))
  return isOnlyHere
    ? overrides.filter(({ environment }) => environment === open.environment)
    : [declarationPath(open.hub, entry), ...overrides]
}

export function writtenPlaces(open: OpenHub, edits: FileEdits, declared: DeclaredEntry): DeclarationFile[] {
  return possiblePlaces(open, declared, declared.override?.isOnlyHere === true).filter(
    ({ file, keys, environment }) => environment === undefined || writtenAt(edits.text(file), keys) !== undefined,
  )
}

/** How `plenum add` and the web UI declare an entry: only Vault has its values. @throws {CommandError} */
export function declareExternal(open: OpenHub, edits: FileEdits, entry: Named): void {
  const { file, keys } = declarationPath(open.hub, entry)
  edits.edit(file, (text) => setValue(text, keys, { external: true }))
}

/** The fields that copy their value from the entry, in every environment that shares its declaration. */
export function allCopiers(open: OpenHub, entry: Entry): { hub: Hub; entry: DeclaredEntry; field: string }[] {
  const isShared = entry.declared !== undefined && entry.declared.override?.isOnlyHere !== true
  const hubs = [open.hub, ...(isShared ? new FileEdits(open).elsewhere().values() : [])]
  return hubs.flatMap((hub) => copiersOf(hub, entry).map((one) => ({ hub, ...one })))
}

/** Declaring such an entry would overwrite what the other environments use. @throws {CommandError} */
export function requireNotLeftOut(open: OpenHub, entry: Pick<Entry, 'kind' | 'id'>, otherWay = ''): void {
  if (open.hub.leftOut?.has(`${entry.kind}:${entry.id}`) === true)
    throw new CommandError(
      'entry-decided-elsewhere',
      `the overrides of ${open.environment} leave ${titleOf(entry)} out`,
      {
        hint: `remove its null in ${shown(open.hub.overrides?.get(open.environment)?.file ?? open.hub.file)} first${otherWay}`,
      },
    )
}
