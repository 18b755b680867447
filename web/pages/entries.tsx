/**
 * The Entries screen: all entries of the hub in one table, with a column for each environment. It never reads a value.
 */
import { useMemo, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { addressOf, parameter, setParameter } from '../address.ts'
import { Button, Choice, Search, Select } from '../parts/controls.tsx'
import { useAction, useRedraw, useTitle } from '../parts/hooks.ts'
import { Command, Notice, Pending, Tag, ErrorNotice } from '../parts/notices.tsx'
import { Review } from '../parts/review.tsx'
import { counterpart, type EntrySnapshot } from '../vault/catalogs.ts'
import { MAX_PARALLEL_REQUESTS } from '../vault/kv.ts'
import { defaultEnvironment, sessions, signedIn } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { prepareCopy, prepareDelete, prepareUndelete, type Write } from '../vault/writes.ts'
import { applyCommand, entryCount } from '../format.ts'
import { useColumns, useRefresh } from './entries-loading.ts'
import { filtered, OLD_DAYS, type Row, rowsOf, search } from './entries-rows.ts'
import { Ages, Gaps } from './entries-status.tsx'
import { EntriesTable } from './entries-table.tsx'
import { withEnvVarRows } from './entries-variables.ts'
import { NewEntry } from './new-entry.tsx'
import { Paste } from './paste.tsx'

interface Batch {
  readonly verb: 'Save' | 'Delete' | 'Undelete'
  readonly writes: readonly Write[]
}

const PAST = { Save: 'saved', Delete: 'deleted', Undelete: 'undeleted' }

const FILTERS = [
  ['', 'All'],
  ['issues', 'Issues'],
  ['old', `Older than ${OLD_DAYS} days`],
  ['deleted', 'Deleted'],
] as const

export function Entries() {
  useTitle('Entries')
  const [done, setDone] = useState<Batch>()
  const { columns, isLoading, reload } = useColumns()
  const { refresh, progress, error } = useRefresh(reload)
  const [fetchCount, onFetched] = useRedraw()
  const all = useMemo(() => withEnvVarRows(rowsOf(columns)), [fetchCount, ...columns.map(({ value }) => value)])
  const env = signedIn().find((one) => one === parameter('env')) ?? defaultEnvironment()
  const find = parameter('find')
  const show = FILTERS.find(([name]) => name === parameter('show'))?.[0] ?? ''
  const found = useMemo(() => search(all, find), [all, find])
  const views = useMemo(() => filtered(found), [found])
  const rows = views[show]
  const lacks = (what: string) => found.some(({ items }) => items.some((item) => item.lacks === what))
  const isPartial =
    lacks('history') ||
    columns.some((column) => sessions.has(column.env) && (column.error ?? column.value?.isPreview ?? true))
  const mayHaveMore = (name: string) =>
    name !== '' && (isPartial || (name === 'issues' && (lacks('names') || lacks('copies') || lacks('right'))))

  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set())
  const [dialog, setDialog] = useState<'new' | 'paste'>()
  const [review, setReview] = useState<Batch>()
  const places = new Map(columns.flatMap(({ env, value }) => (value ? [[env, value] as const] : [])))
  const writable = new Map([...places].filter(([, one]) => one.writable.length > 0))
  const mayWrite = (where: string, { entry: { catalog, sharedBy } }: Row) =>
    sharedBy === undefined &&
    writable.get(where)?.writable.some(({ project }) => catalog === undefined || project === catalog.project) === true
  const finish = ({ verb, writes }: Batch, written: readonly Write[]) => {
    setReview(undefined)
    if (written.length === 0) return
    setDone({ verb, writes: written })
    reload()
    if (written.length < writes.filter(({ steps }) => steps.length > 0).length) return
    setDialog(undefined)
    setSelected(new Set())
  }
  return (
    <>
      <h1 class="unseen">Entries</h1>
      <div class="tools">
        <Search label="Name, type, host, person or DAG" value={find} onChange={(text) => setParameter('find', text)} />
        <Choice
          label="Show"
          value={show}
          onChange={(one) => setParameter('show', one)}
          options={FILTERS.map(([name, title]) => [
            name,
            <>
              {title}{' '}
              <small>
                {views[name].length}
                {mayHaveMore(name) && '+'}
              </small>
            </>,
          ])}
        />
        {writable.size > 0 && (
          <div class="actions">
            <Button onClick={() => setDialog('paste')}>Paste .env</Button>
            <Button look="main" shortcut="n" onClick={() => setDialog('new')}>
              New entry
            </Button>
          </div>
        )}
      </div>
      {columns.map(
        (column) =>
          (column.error !== undefined || (places.size === 0 && column.env === env)) && (
            <Pending key={column.env} of={column} />
          ),
      )}
      {[...places].map(([one, inventory]) => (
        <Gaps key={one} env={one} inventory={inventory} />
      ))}
      <ErrorNotice error={error} />
      {done && (
        <Notice>
          <span>
            You {PAST[done.verb]} {entryCount(done.writes.length)}.
          </span>
          {done.verb === 'Delete' && (
            <Button
              look="link"
              onClick={() =>
                setReview({ verb: 'Undelete', writes: done.writes.map(({ seen }) => prepareUndelete(seen)) })
              }
            >
              Undo
            </Button>
          )}
        </Notice>
      )}
      {selected.size > 0 && (
        <Selection
          initial={env}
          rows={all.filter(({ key }) => selected.has(key))}
          mayWrite={mayWrite}
          onReview={setReview}
          onClear={() => setSelected(new Set())}
        />
      )}
      {places.size > 0 && (
        <div class="tools entries-status">
          Details for
          {signedIn().length > 1 ? (
            <Choice
              label="Details for"
              value={env}
              onChange={(one) => setParameter('env', one)}
              options={signedIn().map((one) => [one, one])}
            />
          ) : (
            <Tag env={env} />
          )}
          <div class="actions">
            {progress ? (
              <span role="status">
                Checked {progress.done} of {progress.total}
              </span>
            ) : (
              <Ages columns={columns} rows={found} env={env} />
            )}
            <Button
              look="link"
              isBusy={isLoading || progress !== undefined}
              onClick={() => isLoading || refresh(found)}
            >
              Refresh
            </Button>
          </div>
        </div>
      )}
      <EntriesTable
        columns={columns}
        rows={rows}
        env={env}
        showsIssues={show === 'issues'}
        needed={show === '' ? undefined : found}
        selected={selected}
        isSelectable={(row) => !row.variable && ENVIRONMENTS.some((one) => mayWrite(one, row))}
        onFetched={onFetched}
        onSelect={(key) =>
          setSelected(new Set(selected.has(key) ? [...selected].filter((one) => one !== key) : [...selected, key]))
        }
      />
      {places.size > 0 && rows.length === 0 && (
        <div class="empty">
          <h2>
            {all.length === 0
              ? `No entries in ${env} yet`
              : `No matching entries${isPartial || mayHaveMore(show) ? ' among those checked' : ''}`}
          </h2>
          {all.length === 0 && writable.size > 0 && (
            <>
              <p>Paste the lines of a .env file, or declare entries in plenum.yaml and run plenum apply.</p>
              <Command text={applyCommand(env)} />
            </>
          )}
          {find && <a href={addressOf(`${env}/look-up/connection/${find.trim()}`)}>Look up {find} as Airflow does</a>}
        </div>
      )}
      {columns.some(({ value }) => value?.isWhole === false && !value.isPreview) && (
        <p class="quiet">
          You do not have permission to list the folders that all projects share. This list therefore omits undeclared
          entries added outside Plenum since the last apply. Use the Lookup screen to find them.
        </p>
      )}
      {dialog === 'new' && <NewEntry places={writable} onClose={() => setDialog(undefined)} />}
      {dialog === 'paste' && (
        <Paste
          places={writable}
          onClose={() => setDialog(undefined)}
          onReview={(writes) => setReview({ verb: 'Save', writes })}
        />
      )}
      {review && <Review {...review} onClose={(written) => finish(review, written)} />}
    </>
  )
}

function Selection({
  initial,
  rows,
  mayWrite,
  onReview,
  onClear,
}: {
  initial: string
  rows: readonly Row[]
  mayWrite: (env: string, row: Row) => boolean
  onReview: (batch: Batch) => void
  onClear: () => void
}) {
  const [env, setEnv] = useState(initial)
  const { run, error, isBusy } = useAction()
  const isWritable = (where: string) => rows.every((row) => mayWrite(where, row))
  const prepare = (verb: Batch['verb'], writeOf: (seen: EntrySnapshot) => Write | Promise<Write>) =>
    run(async () =>
      onReview({
        verb,
        writes: await mapBounded(rows, MAX_PARALLEL_REQUESTS, async ({ entry }) =>
          writeOf(await counterpart(env, entry)),
        ),
      }),
    )
  return (
    <div class="tools foot">
      <ErrorNotice error={error} />
      <span>{rows.length} selected in</span>
      <Select label="Environment" value={env} options={signedIn()} onChange={setEnv} />
      <div class="actions">
        <Button onClick={onClear}>Clear selection</Button>
        {signedIn().map(
          (to) =>
            to !== env &&
            isWritable(to) && (
              <Button key={to} isBusy={isBusy} onClick={() => prepare('Save', (seen) => prepareCopy(seen, to))}>
                Copy to {to}
              </Button>
            ),
        )}
        {isWritable(env) && (
          <Button isBusy={isBusy} onClick={() => prepare('Delete', prepareDelete)}>
            Delete
          </Button>
        )}
      </div>
    </div>
  )
}
