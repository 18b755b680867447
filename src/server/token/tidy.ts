/**
 * Removes tokens whose parent no longer exists. Also removes cubbyholes and index entries whose token no longer exists.
 *
 * Such data is left over only if the store has lost entries, which does not happen in normal operation. Tidying is safe
 * to run as a precaution.
 */
import type { Storage, Write } from '../storage/storage.ts'
import { namesInSlices } from '../storage/in-slices.ts'
import { accessorKey, childrenPrefix, CUBBYHOLE_PREFIX } from './record.ts'
import type { TokenRecords } from './records.ts'

export async function tidyTokens(storage: Storage, records: TokenRecords): Promise<void> {
  const gone: Write[] = []
  for await (const name of namesInSlices(storage, 'accessor/')) {
    const id = storage.get(accessorKey(name))
    if (id !== undefined && records.read(Buffer.from(id).toString('utf8')) === undefined) {
      gone.push({ kind: 'delete', key: accessorKey(name) })
    }
  }
  for await (const folder of namesInSlices(storage, 'parent/')) {
    const parent = folder.slice(0, -1)
    const children = records.children(parent)
    if (records.read(parent) === undefined) await records.removeTrees(children)
    for (const child of children) {
      if (records.read(child) === undefined) gone.push({ kind: 'delete', key: childrenPrefix(parent) + child })
    }
  }
  for await (const folder of namesInSlices(storage, CUBBYHOLE_PREFIX)) {
    const id = folder.slice(0, -1)
    if (records.read(id) === undefined) gone.push(...records.keptRemoval(id))
  }
  await records.commit(gone)
}
