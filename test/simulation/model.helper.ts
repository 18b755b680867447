/**
 * Tracks the values in one Vault for the simulation. The model does not predict results. It compares the contents
 * before and after each command, knowing only which changes the command was asked to make.
 */
import { idAt, nameAt, secretAt } from './hub.helper.ts'
import type { Contents, Data } from './vault.helper.ts'

/** KV keeps this many versions of an entry by default. */
const KEPT_VERSIONS = 10

/** Returns whether an entry was ordered to have this secret. `undefined` stands for removing the secret. */
export type Orders = (name: string, secret: string | undefined) => boolean

export interface Change {
  readonly orders: Orders
  /** Whether the command applies a plenum.yaml that declares the entry under another ID, which removes this one. */
  readonly replacesId: (id: string) => boolean
  readonly wasRevoked: (name: string) => boolean
  /** Whether the command was explicitly asked to restore an earlier value of this entry. */
  readonly mayRevert: (name: string) => boolean
  readonly isCut: boolean
  /** Whether the command is a rename, or applies a plenum.yaml that lists this ID under `renamed`. */
  readonly renames: (id: string) => boolean
  readonly isApply: boolean
  /**
   * The old values that are written temporarily while a version history is copied. Empty for commands that copy no
   * history.
   */
  readonly passing: ReadonlySet<string>
}

export interface Findings {
  readonly back: string[]
  readonly lost: string[]
  readonly ordered: string[]
}

export class Values {
  contents: Contents
  readonly replaced: Set<string>
  /** The name of the entry that each revoked value belonged to. */
  readonly revoked: Map<string, string>
  /** The old value at each path where copying a version history was interrupted. */
  readonly halfway: Map<string, string>
  /** The IDs that entries had before a rename. */
  readonly #formerIds: Set<string>
  /** For each ID that no longer has a secret, the secrets that it had last. */
  readonly #removed: Map<string, { readonly project: string | undefined; readonly secrets: readonly string[] }>
  /** For each entry, every acknowledged content and the number of changes since it was written. */
  readonly #acknowledged: Map<string, Map<string, number>>

  constructor(contents: Contents, from?: Values) {
    this.contents = contents
    this.replaced = new Set(from?.replaced)
    this.revoked = new Map(from?.revoked)
    this.halfway = new Map(from?.halfway)
    this.#formerIds = new Set(from === undefined ? [] : from.#formerIds)
    this.#removed = new Map(from === undefined ? [] : from.#removed)
    this.#acknowledged = from === undefined ? new Map() : structuredClone(from.#acknowledged)
    if (from === undefined) this.#acknowledge(new Map(), contents)
  }

  secret(path: string): string | undefined {
    return secretAt(path, this.contents.get(path)?.live)
  }

  update(after: Contents, change: Change): Findings {
    const before = this.contents
    this.contents = after
    const findings = {
      back: this.#comeBack(before, change),
      lost: this.#lose(before),
      ordered: this.#unordered(before, change),
    }
    if (!change.isCut) this.#acknowledge(before, after)
    return findings
  }

  /** Returns the changes that nobody ordered. Copying, moving or undeleting a secret does not change it. */
  #unordered(before: Contents, { orders, replacesId, wasRevoked, renames }: Change): string[] {
    const [old, now] = [servedIn(before), servedIn(this.contents)]
    const found: string[] = []
    for (const { path, id, name, secret } of now) {
      const isServed = old.some((one) => one.name === name && one.secret === secret)
      if (isServed || this.halfway.has(path) || orders(name, secret)) continue
      // A new ID gets a generated secret, and so does a removed entry that was revoked (docs/reference/entries.md).
      const isFirst = !old.some((one) => one.id === id) && !isMovedTo(before, name, renames)
      const removed = this.#removed.get(id)
      // A team must not get the secret that another team deleted.
      const isOwn = removed !== undefined && removed.project === projectAt(this.contents, path)
      if (isFirst && (!isOwn || removed.secrets.includes(secret) || wasRevoked(name))) continue
      found.push(`${path} now has ${secret}`)
    }
    for (const { path, id, name } of old) {
      if (now.some((one) => one.id === id)) continue
      if (!now.some((one) => one.name === name) && !orders(name, undefined) && !replacesId(id))
        found.push(`${path} has no secret any more`)
      if (!renames(id))
        this.#removed.set(id, {
          project: projectAt(before, path),
          secrets: old.flatMap((one) => (one.id === id ? one.secret : [])),
        })
    }
    for (const { id } of now) this.#removed.delete(id)
    return found
  }

  #comeBack(before: Contents, { mayRevert, orders, isCut, renames, passing }: Change): string[] {
    const [idsBefore, idsNow] = [liveIds(before), liveIds(this.contents)]
    for (const id of idsBefore) if (renames(id) && !idsNow.has(id)) this.#formerIds.add(id)
    const back: string[] = []
    const displaced: string[] = []
    const arrived: string[] = []
    for (const path of new Set([...before.keys(), ...this.contents.keys()])) {
      const [old, now] = [secretAt(path, before.get(path)?.live), this.secret(path)]
      // An overwrite may order the very value at which a move was interrupted.
      const [was, is] = [before.get(path), this.contents.get(path)]
      const isRewritten = is?.versions.at(-1)?.number !== was?.versions.at(-1)?.number
      const isOrdered = isRewritten && !isCut && mayRevert(nameAt(path)) && orders(nameAt(path), now)
      if (old === now && !(this.halfway.has(path) && isOrdered)) continue
      const wasHalfway = this.halfway.delete(path)
      if (now === undefined) continue
      // No flag and no interruption excuses this.
      if (old !== now && this.revoked.has(now)) back.push(`${path} has the revoked value ${now} again`)
      // Versions are copied oldest first (docs/reference/entries.md#history). An interrupted copy must not be reported as healthy until a
      // second run finishes it.
      // A value that was replaced in the web UI is known only from the entry's history.
      const isOld = secretsIn(before, nameAt(path)).includes(now) && !servedIn(before).some((one) => one.secret === now)
      const isMoving = isHalfMoved(this.contents.get(path)?.marks) && (isOld || this.replaced.has(now))
      if (isCut && (passing.has(now) || isMoving)) {
        this.halfway.set(path, now)
        continue
      }
      // An ID that `renamed` does not lead to is a new entry (docs/reference/plenum-yaml.md#renamed).
      const isNewEntry =
        !isMovedTo(before, nameAt(path), renames) && !idsBefore.has(idAt(path)) && !this.#formerIds.has(idAt(path))
      // Once a value's versions have been pruned, Plenum remembers it only if it was revoked (docs/reference/entries.md#protection-against-old-values).
      const isKnown = secretsIn(before, nameAt(path)).includes(now) && !isUnreadable(before, path, now)
      if (this.replaced.has(now) && isKnown && !isNewEntry && !mayRevert(nameAt(path)))
        back.push(`${path} has the replaced value ${now} again`)
      if (old !== undefined && !wasHalfway) displaced.push(old)
      arrived.push(now)
    }
    for (const id of idsNow) if (!idsBefore.has(id)) this.#formerIds.delete(id)
    for (const value of displaced) this.replaced.add(value)
    for (const value of arrived) this.replaced.delete(value)
    return back
  }

  /**
   * Returns the acknowledged versions that were lost. A soft-deleted version is not lost, because `plenum restore` or
   * `vault kv undelete` recovers it.
   */
  #lose(before: Contents): string[] {
    const lost: string[] = []
    for (const [name, ages] of this.#acknowledged) {
      const [old, now] = [versionsOf(before, name), versionsOf(this.contents, name)]
      const added = [...now].flatMap(([key, content]) => (old.has(key) ? [] : content))
      const kept = new Set(now.values())
      for (const [content, age] of ages) {
        const newAge = age + new Set(added).size
        ages.set(content, newAge)
        if (kept.has(content)) continue
        ages.delete(content)
        if (newAge < KEPT_VERSIONS) lost.push(`no version of ${name} has ${content} any more, after ${newAge} changes`)
      }
    }
    return lost
  }

  #acknowledge(before: Contents, after: Contents): void {
    for (const [path, { live, marks }] of after) {
      if (live === undefined || 'plenum-copy-of' in marks || textOf(live) === textOf(before.get(path)?.live)) continue
      const name = nameAt(path)
      this.#acknowledged.set(name, (this.#acknowledged.get(name) ?? new Map<string, number>()).set(textOf(live), 0))
    }
  }
}

/** Returns whether the entry has a value under an ID that the command renames. */
function isMovedTo(before: Contents, name: string, renames: Change['renames']): boolean {
  return servedIn(before).some(
    (one) => one.name === name && renames(one.id) && !('plenum-copy-of' in (before.get(one.path)?.marks ?? {})),
  )
}

/** Returns whether the marks show that an apply was interrupted while copying an entry to this path. */
export function isHalfMoved(marks: object = {}): boolean {
  return 'plenum-copy-of' in marks && !('plenum-version' in marks)
}

/** Returns the secrets in all versions of an entry, including soft-deleted versions. */
export function secretsIn(contents: Contents, name: string): string[] {
  return [...contents].flatMap(([path, { versions }]) =>
    nameAt(path) === name ? versions.flatMap(({ data }) => secretAt(path, data) ?? []) : [],
  )
}

/** Returns the secret that each path serves. */
export function servedIn(contents: Contents): Record<'path' | 'id' | 'name' | 'secret', string>[] {
  return [...contents].flatMap(([path, { live }]) => {
    const secret = secretAt(path, live)
    return secret === undefined ? [] : { path, id: idAt(path), name: nameAt(path), secret }
  })
}

/**
 * Returns whether a live entry has the secret only in deleted versions, which Vault cannot read
 * (docs/reference/entries.md#limits-of-the-protection).
 */
function isUnreadable(contents: Contents, path: string, secret: string): boolean {
  const { live, versions = [] } = contents.get(path) ?? {}
  const holding = versions.filter(({ data }) => secretAt(path, data) === secret)
  return live !== undefined && holding.length > 0 && holding.every(({ isDeleted }) => isDeleted)
}

function projectAt(contents: Contents, path: string): string | undefined {
  return contents.get(contents.get(path)?.marks['plenum-copy-of'] ?? path)?.marks['project']
}

function liveIds(contents: Contents): Set<string> {
  return new Set([...contents].flatMap(([path, { live }]) => (live === undefined ? [] : idAt(path))))
}

/** Returns the content of each version at every path of an entry. */
function versionsOf(contents: Contents, name: string): Map<string, string> {
  return new Map(
    [...contents]
      .filter(([path]) => nameAt(path) === name)
      .flatMap(([path, { versions }]) => versions.map(({ number, data }) => [`${path} ${number}`, textOf(data)])),
  )
}

export function textOf(data: Data | undefined): string {
  return JSON.stringify(data ?? {}, Object.keys(data ?? {}).toSorted())
}
