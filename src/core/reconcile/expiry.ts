/** Warns about entries that Vault will delete, or has already deleted, because of `delete_version_after`. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { type Hub, ownFolder } from '../../hub/index.ts'
import { readSecretVersions, type VaultClient, VaultError } from '../../vault/index.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'
import { plenum } from '../../base/findings/command-line.ts'

const CODE = 'vault-versions-expire'

/**
 * Expiry dates closer together than this count as equal, because an apply writes an entry's copies shortly after the
 * entry itself.
 */
const SAME_DATE_MS = 3_600_000

/**
 * Maps each path that was read to the expiry time of its newest version, in Unix ms. The value is undefined if the
 * version never expires.
 */
export type Expiries = ReadonlyMap<string, number | undefined>

/** Formats a time like `2027-01-25 17:33 UTC`. */
export function expiryDate(time: number): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/**
 * Returns a hint on how to turn off `delete_version_after`. Both the mount and each entry have this setting. An entry
 * can only shorten the mount's limit, so the mount's setting must be turned off. Existing versions keep their expiry
 * dates.
 */
export function expiryHint({ vault: { mount }, name }: Hub): string {
  return [
    `turn off expiry on the mount (an entry cannot override it): \`vault write ${mount}/config delete_version_after=0s\``,
    `if an entry has its own setting, turn it off with \`vault kv metadata put -mount=${mount} -delete-version-after=0s PATH\``,
    `existing versions keep their expiry date. To clear the date, or to restore an expired version, run \`vault kv undelete -mount=${mount} -versions=N PATH\``,
    `the mount's setting also deletes Plenum's own data under ${ownFolder({ name })}/; for a script that covers all paths, see docs/reference/existing-vault.md#expiring-versions`,
  ].join('\n')
}

export function warnOfExpiry(observer: Observer, hub: Hub, expiries: Expiries, now: number = Date.now()): void {
  const dated = [...expiries].flatMap(([path, at]) => (at === undefined ? [] : { path, at }))
  if (dated.length === 0) return
  dated.sort((a, b) => a.at - b.at || (a.path < b.path ? -1 : 1))
  const sentence = (verb: string, all: typeof dated): string[] => {
    const [first] = all
    if (first === undefined) return []
    const when = `${all.length === 1 ? 'on' : 'starting on'} ${expiryDate(first.at)}`
    const paths = all.map(({ path }) => path)
    return [`Vault ${verb} ${plural(all.length, 'entry', 'entries')} ${when}: ${abridged(paths, 3)}`]
  }
  const apart = copiesWithDifferentExpiry(hub, expiries)
  const parts = [
    ...sentence(
      'deleted',
      dated.filter(({ at }) => at <= now),
    ),
    ...sentence(
      'will delete',
      dated.filter(({ at }) => at > now),
    ),
    ...(apart.length === 0
      ? []
      : [`these copies expire at a different time than their source entry: ${abridged(apart, 3)}`]),
  ]
  warn(observer, visible(`delete_version_after: ${parts.join('; ')}`), expiryHint(hub), CODE)
}

/**
 * Warns if `delete_version_after` will delete the entries that were just written. Every command that writes entries
 * calls this.
 *
 * The hub's roles cannot read the mount's settings, so the first entry is read back as a sample. If that entry has an
 * expiry date, the rest are read too. A failed read is only a warning, because the write succeeded.
 */
export async function warnOfWrittenExpiry(
  hub: Hub,
  [first, ...rest]: readonly string[],
  { client, observer, signal }: OperationOptions & { readonly client: VaultClient },
): Promise<void> {
  if (first === undefined || signal.aborted) return
  const read = async (path: string): Promise<[string, number | undefined]> => {
    const newest = (await readSecretVersions(client, hub.vault.mount, path))?.versions.at(-1)
    return [path, newest !== undefined && stateOf(newest) === 'kept' ? newest.deletedAt : undefined]
  }
  try {
    const sample = await read(first)
    if (sample[1] !== undefined)
      warnOfExpiry(observer, hub, new Map([sample, ...(await mapBounded(rest, client.pace, read))]))
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    warn(
      observer,
      `the changes were saved, but Plenum could not check whether they expire: ${error.message}`,
      `run ${plenum('list --problems')} to check`,
    )
  }
}

function copiesWithDifferentExpiry({ entries }: Hub, expiries: Expiries): string[] {
  return entries.flatMap(({ path, copies = [] }) =>
    copies.flatMap((copy) => {
      const [original, own] = [expiries.get(path) ?? Infinity, expiries.get(copy) ?? Infinity]
      if (!expiries.has(path) || !expiries.has(copy) || original === own) return []
      return Math.abs(original - own) < SAME_DATE_MS ? [] : `${copy} (${own === Infinity ? 'never' : expiryDate(own)})`
    }),
  )
}

/** Wraps an observer so that a command with several steps shows the expiry warning only once. */
export function withOneExpiryWarning(observer: Observer): Observer {
  let hasWarned = false
  return {
    person: observer.person,
    tell(event) {
      const isExpiry = event.kind === 'warning' && event.code === CODE
      if (!isExpiry || !hasWarned) observer.tell(event)
      hasWarned ||= isExpiry
    },
  }
}
