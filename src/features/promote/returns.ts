/**
 * Checks the versions that a promotion would write. Detects secrets that would revert to an earlier value, and secrets
 * that come from a sample file such as `.env.example`.
 */
import { fieldsOf, valueSource } from '../../hub/index.ts'
import type { SecretData } from '../../vault/index.ts'
import type { KvValue } from '../../vault/kv-mount.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Hold, RevertedField } from '../../core/plan/index.ts'
import { checkoutId, readReturns, type RevokedValues, refusedSamples } from '../../core/replaced/index.ts'
import type { Side } from './side.ts'
import { isFromVault } from './target-values.ts'
import type { Version } from './versions-to-copy.ts'

interface VersionCheckContext {
  readonly from: Side
  readonly to: Side
  /**
   * The revoked values of both Vaults. The source's revoked values are included so that a promotion does not spread
   * them to the target.
   */
  readonly revoked: readonly RevokedValues[]
  readonly target: Entry
  /** The target's latest version before this promotion began. */
  readonly version: number
  readonly present: SecretData | undefined
}

interface Checked extends Hold {
  /**
   * The versions to write. If an older version contains a secret that the target has replaced, only the latest version
   * is written. Tasks could otherwise read the replaced secret while the promotion runs.
   */
  readonly due: readonly Version[]
}

/** @throws {CommandError | VaultError} */
export async function checkVersions(due: readonly Version[], checking: VersionCheckContext): Promise<Checked> {
  const { from, to, revoked, target, version } = checking
  const { path, declared, stored } = target
  const mount = kvMount(to.client, to.mount, { signal: to.signal })
  // Cache the reads, because every pending version is compared with the same history.
  const reads = new Map<number | undefined, Promise<KvValue>>()
  const kv = {
    readValue(at: string, number?: number): Promise<KvValue> {
      const read = reads.get(number) ?? mount.readValue(at, number)
      reads.set(number, read)
      return read
    },
  }
  const present = checking.present && fieldsOf(target, checking.present)
  const files = { marks: stored?.customMetadata ?? {}, checkout: checkoutId(to.hub) }
  const returnsOf = ({ data }: Version): Promise<RevertedField[]> =>
    readReturns(kv, { entry: target, path, version, present, after: fieldsOf(target, data), files, revoked })
  const sourceOf = (field: string) =>
    declared === undefined || isFromVault(target, field)
      ? { text: from.environment, isSample: false }
      : valueSource(declared, field, to)
  const last = due.at(-1)
  if (last === undefined) return { returns: [], samples: [], due }
  const returns = (await returnsOf(last)).map((one) => ({ ...one, source: sourceOf(one.field).text }))
  const change = { entry: target, present, after: fieldsOf(target, last.data) }
  const found = { returns, samples: refusedSamples(change, to, sourceOf) }
  for (const older of due.slice(0, -1)) if ((await returnsOf(older)).length > 0) return { ...found, due: [last] }
  return { ...found, due }
}
