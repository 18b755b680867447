/**
 * The virtualized table of entries. All lines have the same height, so only the lines near the viewport need to be
 * rendered.
 */
import { useMemo, useRef } from 'preact/hooks'
import { sharingText, shortTitleOf } from '../model/entry.ts'
import { useRedraw, useWindowEvent } from '../parts/hooks.ts'
import { Tag } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { sessions } from '../vault/session.ts'
import { Cells } from './entries-cells.tsx'
import { rememberPosition, useRestoredPosition } from './entries-position.ts'
import type { Column, Row } from './entries-rows.ts'

const DETAILS = { host: 'Host', usage: 'Used by', rotation: 'Next rotation', source: 'Source', by: 'Changed by' }

/**
 * The number of extra lines rendered above and below the viewport, so that keyboard navigation always finds the next
 * row.
 */
const MARGIN = 12
/** The width of the "shared" tag, in characters. */
const TAG_WIDTH = 8

interface TableProps {
  readonly columns: readonly Column[]
  readonly rows: readonly Row[]
  /** The environment whose details are shown. */
  readonly env: string
  readonly showsIssues: boolean
  readonly selected: ReadonlySet<string>
  readonly isSelectable: (row: Row) => boolean
  readonly onSelect: (key: string) => void
}

const groupOf = (row: Row | undefined) => row && `${row.project} ${row.match ?? ''}`

export function EntriesTable(props: TableProps) {
  const { columns, rows, env, showsIssues, selected, isSelectable, onSelect } = props
  const lines = useMemo(
    () =>
      rows.flatMap((row, index) =>
        (groupOf(rows[index - 1]) === groupOf(row) ? [false] : [true, false]).map((isHead) => ({ row, isHead })),
      ),
    [rows],
  )
  // The name column's width never shrinks, so that the columns do not move during a search.
  const longest = useRef(0)
  longest.current = useMemo(
    () =>
      rows.reduce(
        (max, { entry, pointer }) =>
          Math.max(
            max,
            (pointer?.name ?? shortTitleOf(entry)).length + (pointer || sharingText(entry) ? TAG_WIDTH : 0),
          ),
        longest.current,
      ),
    [rows],
  )
  const [, redraw] = useRedraw()
  for (const type of ['scroll', 'resize', 'focusin']) useWindowEvent(type, redraw)
  useRestoredPosition(redraw)
  const frame = useRef<HTMLDivElement>(null)
  const height = Number.parseInt(getComputedStyle(document.body).getPropertyValue('--line'))
  const count = Math.ceil(innerHeight / height) + 2 * MARGIN
  const first = Math.max(
    0,
    Math.min(lines.length - count, Math.floor((scrollY - (frame.current?.offsetTop ?? 0)) / height) - MARGIN),
  )
  const near = lines.slice(first, first + count)
  return (
    <div
      ref={frame}
      class="entries"
      data-environments={Math.min(columns.length, 4)}
      onClick={rememberPosition}
      role="table"
      aria-label="Entries"
      aria-rowcount={lines.length + 1}
      style={{ '--columns': columns.length, '--longest': longest.current }}
    >
      <div role="row" class="head" aria-rowindex={1} data-details={columns.length > 1 ? `In ${env}` : undefined}>
        <span role="columnheader" class="name">
          Name
        </span>
        <span role="columnheader" class="type">
          Type
        </span>
        {Object.entries(showsIssues ? { issue: 'Issue' } : DETAILS).map(([name, title]) => (
          <span role="columnheader" class={name} key={name}>
            {title}
          </span>
        ))}
        {columns.map(({ env: name }) => (
          <span role="columnheader" class="when" key={name}>
            {!sessions.has(name) && <SignInLink env={name} />}
            <span class="unseen">Last change in </span>
            <Tag env={name} />
          </span>
        ))}
      </div>
      <div role="rowgroup" style={{ paddingTop: `${first * height}px`, height: `${lines.length * height}px` }}>
        {near.map(({ row, isHead }, index) => (
          <div
            role="row"
            key={isHead ? groupOf(row) : row.key}
            class={isHead ? 'group' : undefined}
            aria-rowindex={first + index + 2}
          >
            {isHead ? (
              <span role="rowheader">
                <b>{row.project || 'No project'}</b> {row.match ? `Search matches: ${row.match}` : row.owner}
              </span>
            ) : (
              <Cells
                row={row}
                columns={columns}
                env={env}
                showsIssues={showsIssues}
                isSelected={selected.has(row.key)}
                onSelect={isSelectable(row) ? () => onSelect(row.key) : undefined}
              />
            )}
          </div>
        ))}
      </div>
    </div>
  )
}
