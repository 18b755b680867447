/** Warns of entries that Vault will delete, or has deleted, because of `delete_version_after`. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { type Hub, ownFolder } from '../../hub/index.ts'
import { readSecretVersions, type VaultClient, VaultError } from '../../vault/index.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'

const CODE = 'vault-versions-expire'

/** An apply writes a copy this soon after its original, so closer dates count as the same. */
const SAME_DATE_MS = 3_600_000

/** For each path that was read, when its newest version expires or has expired, in Unix ms. Undefined for never. */
export type Expiries = ReadonlyMap<string, number | undefined>

/** `2027-01-25 17:33 UTC` */
export function expiryDate(time: number): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** An entry's own setting can shorten the mount's time, and cannot lift it. Neither changes existing versions. */
export function expiryHint({ vault: { mount }, name }: Hub): string {
  return [
    `turn it off on the mount: \`vault write ${mount}/config delete_version_after=0s\`; an entry cannot override that`,
    `or on an entry that has its own: \`vault kv metadata put -mount=${mount} -delete-version-after=0s PATH\``,
    `existing versions keep their date until \`vault kv undelete -mount=${mount} -versions=N PATH\`, which also restores a deleted one`,
    `the mount's setting also deletes Plenum's records below ${ownFolder({ name })}/; docs/your-own-vault.md has a script for all paths`,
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
  const apart = copiesApart(hub, expiries)
  const parts = [
    ...sentence(
      'deleted',
      dated.filter(({ at }) => at <= now),
    ),
    ...sentence(
      'will delete',
      dated.filter(({ at }) => at > now),
    ),
    ...(apart.length === 0 ? [] : [`copies that do not expire with their original: ${abridged(apart, 3)}`]),
  ]
  warn(observer, visible(`delete_version_after: ${parts.join('; ')}`), expiryHint(hub), CODE)
}

/**
 * For every command that writes entries. The hub's roles may not read the mount's settings, so the first of the written
 * paths is read back, and the others only if it expires. A failed read is a warning, because the write has succeeded.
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
    warn(observer, `saved, but not checked for a deletion date: ${error.message}`, '`plenum list --problems` checks it')
  }
}

function copiesApart({ entries }: Hub, expiries: Expiries): string[] {
  return entries.flatMap(({ path, copies = [] }) =>
    copies.flatMap((copy) => {
      const [original, own] = [expiries.get(path) ?? Infinity, expiries.get(copy) ?? Infinity]
      if (!expiries.has(path) || !expiries.has(copy) || original === own) return []
      return Math.abs(original - own) < SAME_DATE_MS ? [] : `${copy} (${own === Infinity ? 'never' : expiryDate(own)})`
    }),
  )
}

/** For a command with several steps that would each warn. */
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
