/** Counts the secrets that leave a project's files, and explains each one that stays. Pure. */
import { groupBy } from '../../../../base/collections/groups.ts'
import { linesOf } from '../../../../sources/clean-up/text-edit.ts'
import type { CodeFile } from '../../../../sources/dags/index.ts'
import type { Reason } from '../../env/model/env-moves.ts'
import { type FileSecret, isDistinctive, WELL_KNOWN } from '../../model/file-secrets.ts'
import { hunksBetween } from '../../model/diff.ts'

export interface StayedSecret extends Reason {
  readonly name: string
  /** `file:line` */
  readonly where: readonly string[]
}

export interface SecretCount {
  readonly total: number
  /** The names of the secrets that are in no file afterwards. */
  readonly moved: readonly string[]
  readonly stayed: readonly StayedSecret[]
  /** The names of the secrets that are in git's history. */
  readonly rotate: readonly string[]
}

export interface Files {
  readonly before: (path: string) => string
  readonly after: (path: string) => string
  /** Every file of the project, as it will be. */
  readonly all: Iterable<CodeFile>
  readonly isCommitted: (secret: FileSecret) => boolean
}

export function countSecrets(
  secrets: readonly FileSecret[],
  { before, after, all, isCommitted }: Files,
  reasonFor: (secret: FileSecret) => Reason,
): SecretCount {
  const shifts = new Map(
    [...groupBy(secrets, ({ file }) => file).keys()].map((file) => {
      const [old, now] = [before(file), after(file)]
      return [file, { hunks: old === now ? [] : hunksBetween(old, now), now: linesOf(now) }]
    }),
  )
  /** Returns the secret's line in the edited file, or undefined if it is gone. */
  const lineOf = ({ name, file, line, parts }: FileSecret): number | undefined => {
    const { hunks = [], now = [] } = shifts.get(file) ?? {}
    const hunk = hunks.findLast(({ lineBefore }) => lineBefore < line)
    const past = line - (hunk?.lineBefore ?? 0) - linesOf(hunk?.before ?? '').length
    if (past > 0) return (hunk?.lineAfter ?? 0) + linesOf(hunk?.after ?? '').length + past
    // The line may have been reformatted.
    const index = now.findIndex((one) => one.includes(name) && parts.reveal().some((part) => one.includes(part)))
    return index === -1 ? undefined : index + 1
  }
  const groups = [...groupBy(secrets, ({ name, parts }) => JSON.stringify([name, parts.reveal()])).values()]
  const set = new Set(secrets.filter((one) => lineOf(one) !== undefined))
  const copies = copiesOf(
    groups.flatMap((group) => (group.some((one) => set.has(one)) ? [] : [group[0]])),
    all,
  )
  const stayed = new Map<FileSecret, StayedSecret>()
  for (const group of groups) {
    const [own, places] = [group.filter((one) => set.has(one)), copies.get(group[0])]
    const { name } = group[0]
    if (own[0] !== undefined)
      stayed.set(group[0], {
        name,
        where: [...new Set(own.map((one) => `${one.file}:${lineOf(one)}`))],
        ...reasonFor(own[0]),
      })
    else if (places !== undefined)
      stayed.set(group[0], {
        name,
        where: places,
        why: 'it moved to Vault, but a copy remains',
        todo: 'delete the copy',
      })
  }
  const exposed = secrets.filter((one) => one.parts.reveal().some((part) => !WELL_KNOWN.test(part)) && isCommitted(one))
  return {
    total: groups.length,
    moved: groups.flatMap(([first]) => (stayed.has(first) ? [] : first.name)),
    stayed: [...stayed.values()],
    rotate: [...new Set(exposed.map(({ name }) => name))],
  }
}

function copiesOf(secrets: readonly FileSecret[], files: Iterable<CodeFile>): Map<FileSecret, string[]> {
  const wanted = secrets.flatMap((secret) =>
    secret.parts.reveal().flatMap((part) => (isDistinctive(part) ? { secret, part } : [])),
  )
  const copies = new Map<FileSecret, string[]>()
  for (const { path, text } of wanted.length === 0 ? [] : files)
    for (const { secret, part } of wanted) {
      const at = [part, encodeURIComponent(part.toWellFormed())]
        .map((one) => text.indexOf(one))
        .find((one) => one !== -1)
      if (at !== undefined)
        copies.set(secret, [...(copies.get(secret) ?? []), `${path}:${text.slice(0, at).split('\n').length}`])
    }
  return copies
}
