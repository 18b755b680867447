import { fieldsOf } from '../../hub/index.ts'
import type { KvMount, KvVersion } from '../../vault/kv-mount.ts'
import type { EarlierVersion } from './returns.ts'
import type { EntryName } from './secrets.ts'

/** Returns the readable versions before `version`, newest first. Does not need permission to read metadata. */
export async function readVersionsBefore(
  kv: Pick<KvMount, 'readValue'>,
  entry: EntryName,
  { path, version }: Pick<KvVersion, 'path' | 'version'>,
): Promise<EarlierVersion[]> {
  const earlier: EarlierVersion[] = []
  for (let number = version - 1; number > 0; number -= 1) {
    const read = await kv.readValue(path, number)
    // Vault has pruned this version, so all older versions are gone too.
    if (read.version === 0) break
    if (read.data !== undefined) earlier.push({ version: number, fields: fieldsOf(entry, read.data) })
  }
  return earlier
}
