/**
 * The Entries screen: all entries of the hub in one table, with a column for each environment. It never reads a value.
 */
import { useMemo, useState } from 'preact/hooks'
import type { EntryChange } from '../../src/features/ui/routes/change.ts'
import type { Reviewed } from '../../src/features/ui/routes/reviewed.ts'
import { addressOf, parameter, setParameter } from '../address.ts'
import { applyCommand, entryCount } from '../format.ts'
import { entryName } from '../model/entry.ts'
import { Button, Choice, Search, Select } from '../parts/controls.tsx'
import { useTitle } from '../parts/hooks.ts'
import { Command, Notice, Pending, Tag } from '../parts/notices.tsx'
import { Review } from '../parts/review.tsx'
import { defaultEnvironment, sessions, signedIn, tokenFor } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { useColumns } from './entries-loading.ts'
import { OLD_DAYS, type Row, filtered, rowsOf, search } from './entries-rows.ts'
import { Ages, ListNotices } from './entries-status.tsx'
import { EntriesTable } from './entries-table.tsx'
import { NewEntry } from './new-entry.tsx'
import { Paste } from './paste.tsx'

interface Batch {
  readonly env: string
  readonly change: EntryChange
}

const PAST = { save: 'saved', paste: 'saved', copy: 'saved', remove: 'deleted', restore: 'undeleted' }

const FILTERS = [
  ['', 'All'],
  ['issues', 'Issues'],
  ['old', `Older than ${OLD_DAYS} days`],
  ['deleted', 'Deleted'],
] as const

export function Entries() {
  useTitle('Entries')
  const [done, setDone] = useState<Batch & { readonly saved: readonly Reviewed[] }>()
  const { columns, isLoading, reload } = useColumns()
  const all = useMemo(
    () => rowsOf(columns),
    columns.map(({ value }) => value),
  )
  const env = signedIn().find((one) => one === parameter('env')) ?? defaultEnvironment()
  const find = parameter('find')
  const show = FILTERS.find(([name]) => name === parameter('show'))?.[0] ?? ''
  const found = useMemo(() => search(all, find), [all, find])
  const views = useMemo(() => filtered(found), [found])
  const rows = views[show]
  const isPartial = columns.some(({ env: one, value, error }) => sessions.has(one) && (error !== undefined || !value))

  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set())
  const [dialog, setDialog] = useState<'new' | 'paste'>()
  const [review, setReview] = useState<Batch>()
  const places = new Map(columns.flatMap(({ env, value }) => (value ? [[env, value] as const] : [])))
  const writable = new Map(
    [...places].flatMap(([one, { projects }]) => {
      const open = projects.filter(({ newIds }) => newIds !== undefined)
      return open.length === 0 ? [] : [[one, open] as const]
    }),
  )
  const mayWrite = (where: string, { entry: { sharedBy }, project }: Row) =>
    sharedBy === undefined && writable.get(where)?.some(({ name }) => project === '' || name === project) === true
  // A search for a project, or one that finds a single project's entries, chooses the project for new ones.
  const shownProjects = new Set(find ? rows.map(({ project }) => project) : [])
  const named = writable.get(env)?.find(({ name }) => find.toLowerCase().split(' ').includes(name.toLowerCase()))
  const project = named?.name ?? (shownProjects.size === 1 ? [...shownProjects][0] : undefined)
  const destinations = { places: writable, shown: { env, project } }
  const finish = (batch: Batch, saved: readonly Reviewed[], isComplete: boolean) => {
    setReview(undefined)
    if (saved.length === 0) return
    setDone({ ...batch, saved })
    reload()
    if (!isComplete) return
    setDialog(undefined)
    setSelected(new Set())
  }
  const undo = ({ env: where, saved }: NonNullable<typeof done>) => {
    const entries = saved.map((one) => ({ ...entryName(one), version: one.version ?? 0 }))
    setReview({ env: where, change: { action: 'restore', entries } })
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
                {isPartial && name !== '' && '+'}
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
      <ListNotices columns={columns} />
      {done && (
        <Notice>
          <span>
            You {PAST[done.change.action]} {entryCount(done.saved.length)}.
          </span>
          {done.change.action === 'remove' && (
            <Button look="link" onClick={() => undo(done)}>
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
            <Ages columns={columns} env={env} />
            <Button look="link" isBusy={isLoading} onClick={() => isLoading || reload(true)}>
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
        selected={selected}
        isSelectable={(row) => !row.pointer && ENVIRONMENTS.some((one) => mayWrite(one, row))}
        onSelect={(key) =>
          setSelected(new Set(selected.has(key) ? [...selected].filter((one) => one !== key) : [...selected, key]))
        }
      />
      {places.size > 0 && rows.length === 0 && (
        <div class="empty">
          <h2>
            {all.length === 0
              ? `No entries in ${env} yet`
              : `No matching entries${isPartial ? ' among those checked' : ''}`}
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
      {columns.some(({ value }) => value?.isWhole === false) && (
        <p class="quiet">
          You do not have permission to list the folders that all projects share. This list therefore omits undeclared
          entries added outside Plenum since the last apply. Use the Lookup screen to find them.
        </p>
      )}
      {dialog === 'new' && <NewEntry {...destinations} onClose={() => setDialog(undefined)} />}
      {dialog === 'paste' && (
        <Paste
          {...destinations}
          onClose={() => setDialog(undefined)}
          onReview={(where, change) => setReview({ env: where, change })}
        />
      )}
      {review && <Review {...review} onClose={(...result) => finish(review, ...result)} />}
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
  const isWritable = (where: string) => rows.every((row) => mayWrite(where, row))
  const entries = rows.map(({ entry }) => entryName(entry))
  const copyTo = (to: string) =>
    onReview({ env: to, change: { action: 'copy', entries, from: env, token: tokenFor(env), shareSecrets: false } })
  return (
    <div class="tools foot">
      <span>{rows.length} selected in</span>
      <Select label="Environment" value={env} options={signedIn()} onChange={setEnv} />
      <div class="actions">
        <Button onClick={onClear}>Clear selection</Button>
        {signedIn().map(
          (to) =>
            to !== env &&
            isWritable(to) && (
              <Button key={to} onClick={() => copyTo(to)}>
                Copy to {to}
              </Button>
            ),
        )}
        {isWritable(env) && (
          <Button onClick={() => onReview({ env, change: { action: 'remove', entries } })}>Delete</Button>
        )}
      </div>
    </div>
  )
}
