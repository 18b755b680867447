/** Renders the cells of one row in the entry list. */
import { abridged, plural } from '../../src/base/text/plural.ts'
import { isForAirflow } from '../../src/hub/env-vars.ts'
import { entryAddress } from '../address.ts'
import { editedIn, nameOf } from '../model/entry.ts'
import type { DagUsage } from '../model/published.ts'
import { usageCaveats } from '../model/usage.ts'
import { Age } from '../parts/notices.tsx'
import { attentionTo, type Item } from '../vault/inventory.ts'
import { isRequestFailure } from '../vault/request.ts'
import { sessions } from '../vault/session.ts'
import { type Column, detailsOf, issuesOf, type Row, sharingText } from './entries-rows.ts'
import { envNameOf, ownEnvVar } from '../../src/hub/env-var-entry.ts'

const KIND_NAMES = { connection: 'connection', variable: 'variable', secret: 'service secret' }
const SOURCES = { here: 'Vault', both: 'both', 'plenum.yaml': 'plenum.yaml' }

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
  const { entry, items, variable: pointer } = row
  const variable = pointer ?? (entry.declared && ownEnvVar(entry.declared))
  const name = pointer?.name ?? envNameOf(entry)
  const own = items.find((one) => one.env === env)
  const hasFailed = columns.some((column) => column.env === env && column.error !== undefined)
  const item = hasFailed ? undefined : own
  const { summary, by, rotation, usage }: Partial<ReturnType<typeof detailsOf>> = item
    ? detailsOf(item, Date.now())
    : {}
  const origin = pointer && (envNameOf(entry) ?? `${pointer.field} of ${nameOf(entry)}`)
  const host = origin ?? (summary?.host && `${summary.host}${summary.port === undefined ? '' : `:${summary.port}`}`)
  const sharing = sharingText(item?.entry ?? entry)
  const issues = showsIssues ? issuesOf(row) : []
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
        <a data-row href={entryAddress((issues[0] ?? own ?? items[0])?.env ?? env, entry)} title={name ?? entry.id}>
          {name ?? nameOf(entry)}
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
        {name && items.every((one) => !one.entry.declared) && (
          <span class="tag" title="Programs do not get it, because plenum.yaml does not list it">
            unlisted
          </span>
        )}
      </span>
      <span role="cell" class={summary?.type ? 'type' : 'type quiet'} title={summary?.type}>
        {name ? 'env variable' : (summary?.type ?? KIND_NAMES[entry.kind])}
      </span>
      {showsIssues ? (
        <span role="cell" class={`issue ${issues[0]?.tone}`} title={issues.map(({ text }) => text).join('\n')}>
          {issues[0]?.text} {issues.length > 1 && <small>and {issues.length - 1} more</small>}
        </span>
      ) : (
        <>
          <span role="cell" class="host" title={host}>
            {host}
          </span>
          <Usage
            item={(variable ? isForAirflow(variable) : entry.kind !== 'secret') ? item : undefined}
            usage={usage}
          />
          <span role="cell" class={`rotation ${rotation ? (rotation.tone ?? '') : 'quiet'}`} title={rotation?.detail}>
            {rotation?.text ?? (item?.entry.declared?.rotate && 'unknown')}
          </span>
          <span role="cell" class="source">
            {item && (item.entry.sharedBy ?? SOURCES[editedIn(item.entry)])}
          </span>
          <span role="cell" class="by" title={by}>
            {by}
          </span>
        </>
      )}
      {columns.map((column) => (
        <span role="cell" class="when" key={column.env}>
          {stateOf(row, column)}
        </span>
      ))}
    </>
  )
}

function Usage({ item, usage }: { item: Item | undefined; usage: DagUsage | undefined }) {
  if (item === undefined) return <span role="cell" class="usage" />
  const { dags = [], possible = [], files = [], dagCount = 0, possibleCount = 0 } = usage ?? {}
  const names = [...dags, ...possible.map((dag) => `${dag} (possibly)`), ...files]
  const caveats = usageCaveats(item.entry.kind, item.indexed)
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
  const item = items.find((one) => one.env === env)
  const isAwaited = value?.isPreview ? !item || item.lacks === 'history' : item?.lacks === 'history' && !item.indexed
  if (value === undefined || isAwaited) return <i class="bar" />
  const issue = item && attentionTo(item)
  if (item ? item.lacks === 'right' && !issue : value.hidden.has(project)) return 'no access'
  if (!item && !value.isWhole) return 'unknown'
  const history = item?.history
  const text = issue?.label ?? (item?.lacks === 'history' ? 'unchecked' : (history?.state ?? 'none'))
  return (
    <a tabIndex={-1} class={issue?.tone} title={issue?.text} href={entryAddress(env, row.entry)}>
      {history && text === 'there' ? <Age of={history} /> : text}
    </a>
  )
}
