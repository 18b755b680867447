/** Renders the cells of one row in the entry list. */
import { abridged, plural } from '../../src/base/text/plural.ts'
import { entryAddress } from '../address.ts'
import { sentence } from '../format.ts'
import { kindOf, sharingText, shortTitleOf } from '../model/entry.ts'
import { Age, Prose } from '../parts/notices.tsx'
import { isRequestFailure } from '../vault/request.ts'
import { sessions } from '../vault/session.ts'
import { type Column, type Item, type Row, isHidden, issuesOf, usageOf } from './entries-rows.ts'

/** A name that does not fit is cut in the middle, because similar names often differ only at the end. See entries.css. */
const KEPT_END = 8

interface CellsProps {
  readonly row: Row
  readonly columns: readonly Column[]
  /** The environment whose details are shown. */
  readonly env: string
  /** Whether to show the row's issues instead of most of the detail columns. */
  readonly showsIssues: boolean
  readonly isSelected: boolean
  readonly onSelect: (() => void) | undefined
}

export function Cells({ row, columns, env, showsIssues, isSelected, onSelect }: CellsProps) {
  const { entry, items, pointer } = row
  const variable = pointer ?? (entry.envVar === undefined ? undefined : entry.variables?.[0])
  const name = pointer?.name ?? entry.envVar
  const own = items.find((one) => one.env === env)
  const column = columns.find((one) => one.env === env)
  const item = column?.error === undefined ? own : undefined
  const { rotation, state, written, sharedBy, source } = item?.entry ?? {}
  const summary = pointer ? undefined : item?.entry.connection
  const by = state === 'there' ? written?.by : undefined
  const origin = pointer && (entry.envVar ?? `${pointer.field} of ${shortTitleOf(entry)}`)
  const host = origin ?? (summary?.host && `${summary.host}${summary.port === undefined ? '' : `:${summary.port}`}`)
  const sharing = sharingText(item?.entry ?? entry)
  const issues = showsIssues ? issuesOf(row).map((one) => ({ ...one, text: `${one.env}: ${one.text}` })) : []
  const title = name ?? shortTitleOf(entry)
  return (
    <>
      <span role="rowheader" class="name">
        <input
          type="checkbox"
          aria-label={`Select ${name ?? entry.id}`}
          checked={isSelected}
          disabled={!onSelect}
          onChange={onSelect}
        />
        <a
          data-row
          href={entryAddress((issues[0] ?? own ?? items[0])?.env ?? env, entry)}
          title={name ?? entry.id}
          data-end={title.slice(-KEPT_END)}
          style={{ '--length': title.length }}
        >
          <span>{title}</span>
        </a>
        {sharing && (
          <span class="tag" title={sharing}>
            shared
          </span>
        )}
        {variable?.isSetting && (
          <span class="tag" title="Not masked in logs">
            setting
          </span>
        )}
        {name && items.every((one) => !one.entry.isDeclared) && (
          <span class="tag" title="Programs do not get it, because plenum.yaml does not list it">
            unlisted
          </span>
        )}
      </span>
      <span role="cell" class={summary?.type ? 'type' : 'type quiet'} title={summary?.type}>
        {name ? 'env variable' : (summary?.type ?? kindOf(entry))}
      </span>
      {showsIssues ? (
        <span role="cell" class={`issue ${issues[0]?.tone}`} title={issues.map(({ text }) => text).join('\n')}>
          <Prose text={issues[0]?.text ?? ''} /> {issues.length > 1 && <small>and {issues.length - 1} more</small>}
        </span>
      ) : (
        <>
          <span role="cell" class="host" title={host}>
            {host}
          </span>
          <Usage
            item={(variable ? variable.isForAirflow : entry.kind !== 'secret') ? item : undefined}
            caveats={column?.value?.caveats[entry.kind] ?? []}
          />
          <span role="cell" class={`rotation ${rotation ? (rotation.tone ?? '') : 'quiet'}`} title={rotation?.detail}>
            {rotation?.text}
          </span>
          <span role="cell" class="source">
            {sharedBy ?? source}
          </span>
          <span role="cell" class="by" title={by}>
            {by}
          </span>
        </>
      )}
      {columns.map((one) => (
        <span role="cell" class="when" key={one.env}>
          {stateOf(row, one)}
        </span>
      ))}
    </>
  )
}

function Usage({ item, caveats }: { item: Item | undefined; caveats: readonly string[] }) {
  if (item === undefined) return <span role="cell" class="usage" />
  const usage = usageOf(item)
  const { dags = [], possible = [], files = [], dagCount = 0, possibleCount = 0 } = usage ?? {}
  const names = [...dags, ...possible.map((dag) => `${dag} (possibly)`), ...files]
  const count =
    names.length === 0 && caveats.length > 0
      ? 'none found'
      : dagCount === 0 && possibleCount > 0
        ? `${caveats.length > 0 ? 'maybe' : 'up to'} ${plural(possibleCount, 'DAG')}`
        : dagCount === 0 && files.length > 0
          ? plural(files.length, 'file')
          : plural(dagCount, 'DAG').replace(' ', names.length > dags.length || caveats.length > 0 ? '+ ' : ' ')
  return (
    <span
      role="cell"
      class={names.length > 0 ? 'usage' : 'usage quiet'}
      title={[abridged(names, 20), ...caveats].join('\n').trim() || undefined}
    >
      {usage ? count : 'unknown'} <small>{names.slice(0, 5).join(', ')}</small>
    </span>
  )
}

function stateOf(row: Row, { env, value, error }: Column) {
  const { items, project } = row
  if (!sessions.has(env)) return null
  if (error !== undefined)
    return isRequestFailure(error, 'denied') ? 'no access' : isRequestFailure(error, 'absent') ? 'none' : 'no response'
  if (value === undefined) return <i class="bar" />
  const entry = items.find((one) => one.env === env)?.entry
  if (!entry && isHidden(value, project)) return 'no access'
  if (!entry && !value.isWhole) return 'unknown'
  const { issue, state = 'none', written } = entry ?? {}
  return (
    <a tabIndex={-1} class={issue?.tone} title={issue && sentence(issue.text)} href={entryAddress(env, row.entry)}>
      {issue?.label ?? (written && state === 'there' ? <Age of={written} /> : state)}
    </a>
  )
}
