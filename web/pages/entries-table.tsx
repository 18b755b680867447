/** The table of Entries. All lines have one height, so only those near the view are in the document. */
import { useMemo, useRef } from 'preact/hooks'
import { addressOf, entryAddress, here } from '../address.ts'
import { declaredType, editedIn, nameOf } from '../model/entry.ts'
import { useRedraw, useWindowEvent } from '../parts/hooks.ts'
import { Age, Pending, Tag } from '../parts/notices.tsx'
import { isRefusal } from '../vault/request.ts'
import { sessions, defaultEnvironment } from '../vault/session.ts'
import { attentionTo, type Column, type Row, useCompletion } from './entries-rows.ts'

/** Lines above and below the view, so that the keys always find a next one. */
const MARGIN = 12

interface TableProps {
  readonly columns: readonly Column[]
  readonly rows: readonly Row[]
  /** The rows whose versions a filter needs. Default: those in view. */
  readonly needed: readonly Row[] | undefined
  readonly selected: ReadonlySet<string>
  readonly isSelectable: (row: Row) => boolean
  readonly onSelect: (key: string) => void
  readonly onLearnt: () => void
}

export function EntriesTable({ columns, rows, needed, selected, isSelectable, onSelect, onLearnt }: TableProps) {
  const lines = useMemo(
    () =>
      rows.flatMap((row, index) =>
        (rows[index - 1]?.project === row.project ? [false] : [true, false]).map((isHead) => ({ row, isHead })),
      ),
    [rows],
  )
  const [, redraw] = useRedraw()
  for (const type of ['scroll', 'resize', 'focusin']) useWindowEvent(type, redraw)
  const frame = useRef<HTMLDivElement>(null)
  const height = Number.parseInt(getComputedStyle(document.body).getPropertyValue('--line'))
  const count = Math.ceil(innerHeight / height) + 2 * MARGIN
  const first = Math.max(
    0,
    Math.min(lines.length - count, Math.floor((scrollY - (frame.current?.offsetTop ?? 0)) / height) - MARGIN),
  )
  const near = lines.slice(first, first + count)
  const error = useCompletion(needed ?? near.flatMap(({ row, isHead }) => (isHead ? [] : row)), onLearnt)
  return (
    <>
      <Pending of={{ value: rows, error }} />
      <div
        ref={frame}
        class="entries"
        role="table"
        aria-label="Entries"
        aria-rowcount={lines.length + 1}
        style={{ '--columns': columns.length }}
      >
        <div role="row" class="head" aria-rowindex={1}>
          <span role="columnheader" class="name">
            Name
          </span>
          <span role="columnheader" class="type">
            Type
          </span>
          {columns.map(({ env }) => (
            <span role="columnheader" class="when" key={env}>
              {!sessions.has(env) && (
                <a href={addressOf('sign-in', { env, to: here() })} aria-label={`Sign in to ${env}`}>
                  Sign in
                </a>
              )}
              <Tag env={env} />
            </span>
          ))}
          <span role="columnheader" class="edited">
            Edited in
          </span>
          <span role="columnheader" class="note">
            <span class="unseen">To look at</span>
          </span>
        </div>
        <div role="rowgroup" style={{ paddingTop: `${first * height}px`, height: `${lines.length * height}px` }}>
          {near.map(({ row, isHead }, index) => (
            <div
              role="row"
              key={isHead ? row.project : row.key}
              class={isHead ? 'group' : undefined}
              aria-rowindex={first + index + 2}
            >
              {isHead ? (
                <span role="rowheader">
                  <b>{row.project || 'In no project'}</b> {row.entry.catalog?.owner}
                </span>
              ) : (
                <Cells
                  row={row}
                  columns={columns}
                  isSelected={selected.has(row.key)}
                  onSelect={isSelectable(row) ? () => onSelect(row.key) : undefined}
                />
              )}
            </div>
          ))}
        </div>
      </div>
    </>
  )
}

function Cells({
  row,
  columns,
  isSelected,
  onSelect,
}: {
  row: Row
  columns: readonly Column[]
  isSelected: boolean
  onSelect: (() => void) | undefined
}) {
  const { entry, items } = row
  const notes = items.flatMap((item) => attentionTo(item) ?? [])
  const note = notes.find(({ tone }) => tone === 'bad') ?? notes[0]
  const usual = defaultEnvironment()
  const env = items.some((item) => item.env === usual) ? usual : (items[0]?.env ?? usual)
  return (
    <>
      <span role="rowheader" class="name">
        <input
          type="checkbox"
          aria-label={`Select ${entry.id}`}
          checked={isSelected}
          disabled={!onSelect}
          onChange={onSelect}
        />
        <a data-row href={entryAddress(env, entry)} title={entry.id}>
          {nameOf(entry)}
        </a>
      </span>
      <span role="cell" class="type">
        {declaredType(entry) ?? entry.kind}
      </span>
      {columns.map((column) => (
        <span role="cell" class="when" key={column.env}>
          {cellOf(row, column)}
        </span>
      ))}
      <span role="cell" class="edited">
        {editedIn(entry)}
      </span>
      <span role="cell" class={`note ${note?.tone ?? ''}`} title={notes.map(({ text }) => text).join('\n')}>
        {note?.text}
      </span>
    </>
  )
}

function cellOf({ entry, items, project }: Row, { env, value, error }: Column) {
  if (!sessions.has(env)) return null
  if (error !== undefined)
    return isRefusal(error, 'denied') ? 'no access' : isRefusal(error, 'absent') ? 'none' : 'no answer'
  const item = items.find((one) => one.env === env)
  if (value === undefined || item?.lacks === 'history') return <i class="bar" />
  const isSeen = item
    ? item.lacks !== 'right'
    : value.isWhole && (project === '' || value.catalogs.some((one) => one.project === project))
  if (!isSeen) return 'no access'
  const history = item?.history
  return (
    <a tabIndex={-1} class={item && attentionTo(item)?.tone} href={entryAddress(env, entry)}>
      {history?.state === 'there' ? (
        <Age of={history} />
      ) : (
        (history?.state ?? (item?.entry.declared ? 'missing' : 'none'))
      )}
    </a>
  )
}
