/** Status notices that show how recent and how complete the entry list is. */
import { abridged, plural } from '../../src/base/text/plural.ts'
import { computedCount } from '../model/usage.ts'
import { useNow } from '../parts/hooks.ts'
import { Command, Notice } from '../parts/notices.tsx'
import { type Inventory, isIncomplete } from '../vault/inventory.ts'
import { localStoreOf } from '../vault/local.ts'
import { isPublishing } from '../vault/publishing.ts'
import { agoText, applyCommand, entryCount, MINUTE } from '../format.ts'
import type { Column, Row } from './entries-rows.ts'

/**
 * Shows how old the list's data is. An environment's age is that of its least recently checked row. The age of the DAG
 * usage and rotation data is shown only for the selected environment, `env`.
 */
export function Ages({ columns, rows, env }: { columns: readonly Column[]; rows: readonly Row[]; env: string }) {
  const now = useNow(MINUTE)
  const oldest = new Map(columns.flatMap((column) => (column.value ? [[column.env, column.value.readAt]] : [])))
  let published = Infinity
  for (const { items } of rows) {
    for (const { env: where, asOf = now, indexed } of items) {
      oldest.set(where, Math.min(asOf, oldest.get(where) ?? now))
      if (where === env && indexed)
        published = Math.min(published, indexed.usesAt ?? indexed.at, indexed.row?.rotation?.state?.checkedAt ?? now)
    }
  }
  const ages = Array.from(oldest, ([where, at]) => ({ where, text: agoText(now - at) }))
  const indexes = columns.find((column) => column.env === env)?.value?.indexes.values() ?? []
  // Count the DAG lookups whose id is computed at run time. Every project's index contains the total for the whole hub,
  // so take the maximum rather than the sum.
  const lookups = Array.from(indexes, ({ index }) => (typeof index === 'string' ? 0 : computedCount(index))).reduce(
    (max, count) => Math.max(max, count),
    0,
  )
  const isSame = ages.every(({ text }) => text === ages[0]?.text)
  return (
    <span>
      Versions as of {isSame ? ages[0]?.text : ages.map(({ where, text }) => `${text} in ${where}`).join(', ')}
      {published < Infinity && ` · DAG usage and rotation status as of ${agoText(now - published)}`}
      {lookups > 0 && ` · ${plural(lookups, 'lookup uses', 'lookups use')} an id that is only known at run time`}
    </span>
  )
}

export function Gaps({
  env,
  inventory: { indexes, items, unlisted, ignored, isPreview },
}: {
  env: string
  inventory: Inventory
}) {
  const projects = (state: 'absent' | 'damaged') =>
    [...indexes.values()].flatMap(({ catalog, index }) => (catalog && index === state ? catalog.project : []))
  const isAwaited = isPublishing() && localStoreOf(env) === 'exists'
  const [absent, damaged] = [isAwaited ? [] : projects('absent'), projects('damaged')]
  const unchecked = isPreview ? 0 : items.filter((item) => item.indexed && isIncomplete(item)).length
  const isBehind =
    !isPreview &&
    items.some(({ asOf, indexed }) => asOf !== undefined && asOf === indexed?.at) &&
    [...indexes.values()].some(({ hasOverflowed }) => hasOverflowed)
  const toApply = [
    absent.length > 0 &&
      `Some details are unknown for ${abridged(absent, 3)} in ${env}, because Plenum has not written an index of the entries to Vault.`,
    damaged.length > 0 && `The entry index for ${abridged(damaged, 3)} in ${env} is corrupt and was ignored.`,
    unchecked > 0
      ? `${entryCount(unchecked)} in ${env} changed since the last apply and may be out of date here. Click Refresh to check.`
      : isBehind &&
        `Many entries in ${env} changed since the last apply, and some may be out of date here. Click Refresh to check.`,
  ].filter(Boolean)
  const warnings = [
    ...ignored,
    ...unlisted.map(
      (folder) => `Cannot list ${folder} in ${env}, so undeclared entries may be missing. Run plenum list to see them.`,
    ),
  ]
  return (
    <>
      {toApply.length > 0 && (
        <Notice {...(toApply.length > Number(absent.length > 0) && { tone: 'warn' })}>
          <span>
            {toApply.join(' ')} To complete the list, run <Command text={applyCommand(env)} />
          </span>
        </Notice>
      )}
      {warnings.map((text) => (
        <Notice key={text} tone="warn">
          <span>{text}</span>
        </Notice>
      ))}
    </>
  )
}
