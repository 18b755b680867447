/** Shows who can access an entry, and what a role, person or group can access, based on Vault's current policies. */
import { accessToEntry, widestAcl } from './model/holders.ts'
import type { EntryPermission } from '../../core/access/permissions.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { namePrefix } from '../../hub/index.ts'
import { type EntryOptions, inSession, parseName } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { readGranted } from './granted.ts'
import { readLastReview } from './last-review.ts'
import { isoSecond } from '../../base/text/time.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { envVarsNamed } from '../../hub/pages.ts'
import type { Kind } from '../../core/entries/entry.ts'

export interface AccessShown {
  readonly holders: readonly {
    readonly kind: string
    readonly name: string
    readonly policies: readonly string[]
    readonly entries: readonly {
      kind: Kind
      id: string
      path: string
      permission: EntryPermission
      policies: readonly string[]
    }[]
  }[]
  /** Vault paths that could not be read or evaluated. */
  readonly unseen: readonly string[]
}

/**
 * Shows who can access the entry `name`, or what the role, person or group `name` can access. An ambiguous name returns
 * both results.
 * @throws {CommandError | VaultError}
 */
export function showAccess(open: OpenHub, name: string | undefined, options: EntryOptions): Promise<AccessShown> {
  return inSession(open, options, 'look', async (session) => {
    const { hub, client, mount, observer } = session
    const granted = await readGranted(session)
    const all = await readInventory(session)
    const wanted = parseName(name ?? '')
    const ofVariables = new Set(envVarsNamed(hub, name ?? '').map(({ entry }) => entry.path))
    const entries = all.filter(
      ({ kind, id, path }) => (id === wanted.id && kind === (wanted.kind ?? kind)) || ofVariables.has(path),
    )
    const spellings = [`${name}`, `${namePrefix(hub)}${name}`].map((one) => one.toLowerCase())
    const named = granted.holders.filter((one) => name === undefined || spellings.includes(one.name.toLowerCase()))
    if (name !== undefined && entries.length + named.length === 0) throw unknownName(granted.unseen)
    const holders = granted.holders.flatMap((holder) => {
      const isNamed = named.includes(holder)
      const acl = widestAcl(granted, holder.policies, Date.now())
      const reached = (isNamed ? all : entries).flatMap(({ kind, id, path, copies = [] }) => {
        const found = accessToEntry(acl, mount, [path, ...copies])
        return found ? { kind, id, path, ...found } : []
      })
      if (!isNamed && reached.length === 0) return []
      return { kind: holder.kind, name: holder.name, policies: holder.policies, entries: reached }
    })
    const last = await unlessDenied(() => readLastReview(client, hub))
    if (typeof last === 'object' && last.dueAt < Date.now())
      warn(
        observer,
        `an access review was due at ${isoSecond(last.dueAt)}`,
        `run ${plenum('access review')}`,
        'access-review-due',
      )
    return { holders, unseen: granted.unseen }
  })
}

function unknownName(unseen: readonly string[]): CommandError {
  const text =
    unseen.length === 0
      ? 'the hub has no entry, role, person or group with this name'
      : 'no entry, role, person or group with this name is visible to this token'
  return new CommandError('access-name-unknown', text, {
    hint: `run ${plenum('access')} to list who has access, or ${plenum('list')} to list the entries`,
  })
}
