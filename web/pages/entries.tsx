/** Entries: the whole hub in one table, with a column for each environment. No value is read for it. */
import { useMemo, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { plural } from '../../src/base/text/plural.ts'
import { addressOf, parameter, setParameter } from '../address.ts'
import { Button, Choice, Search, Select } from '../parts/controls.tsx'
import { useAction, useLoad, useRedraw, useTitle } from '../parts/hooks.ts'
import { Ignored } from '../parts/ignored.tsx'
import { Command, Notice, Pending, Trouble } from '../parts/notices.tsx'
import { Review } from '../parts/review.tsx'
import { counterpart, type Seen } from '../vault/catalogs.ts'
import { readInventory } from '../vault/inventory.ts'
import { AT_ONCE } from '../vault/kv.ts'
import { sessions, signedIn, defaultEnvironment } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { copying, deleting, takingBack, type Write } from '../vault/writes.ts'
import { applyCommand } from '../words.ts'
import { isOld, needsLook, OLD_DAYS, type Row, rowsOf } from './entries-rows.ts'
import { EntriesTable } from './entries-table.tsx'
import { NewEntry } from './new-entry.tsx'
import { Paste } from './paste.tsx'

interface Batch {
  readonly verb: 'Save' | 'Delete' | 'Bring back'
  readonly writes: readonly Write[]
}

const PAST = { Save: 'saved', Delete: 'deleted', 'Bring back': 'brought back' }

export function Entries() {
  useTitle('Entries')
  const [done, setDone] = useState<Batch>()
  // Each environment loads by itself, so that a slow one holds no other up.
  const columns = ENVIRONMENTS.map((env) => ({
    env,
    ...useLoad(async () => (sessions.has(env) ? readInventory(env) : undefined), [sessions.get(env)?.token, done]),
  }))
  const [learnt, onLearnt] = useRedraw()
  const all = useMemo(() => rowsOf(columns), [learnt, ...columns.map(({ value }) => value)])
  const [find, show] = [parameter('find'), parameter('show')]
  const { found, look, old } = useMemo(() => {
    const words = find.toLowerCase().split(' ')
    const rows = all.filter((row) => words.every((word) => row.words.includes(word)))
    return { found: rows, look: rows.filter(needsLook), old: rows.filter(isOld) }
  }, [all, find])
  const rows = show === 'look' ? look : show === 'old' ? old : found
  const lacks = (what: string) => found.some(({ items }) => items.some((item) => item.lacks === what))
  const more = lacks('history') ? '+' : ''

  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set())
  const [dialog, setDialog] = useState<'new' | 'paste'>()
  const [review, setReview] = useState<Batch>()
  const places = new Map(columns.flatMap(({ env, value }) => (value ? [[env, value] as const] : [])))
  const writable = new Map([...places].filter(([, one]) => one.writable.length > 0))
  const mayWrite = (where: string, { entry: { catalog } }: Row) =>
    writable.get(where)?.writable.some(({ project }) => catalog === undefined || project === catalog.project) === true
  const env = defaultEnvironment()
  const finish = ({ verb, writes }: Batch, written: readonly Write[]) => {
    setReview(undefined)
    if (written.length === 0) return
    setDone({ verb, writes: written })
    if (written.length < writes.filter(({ steps }) => steps.length > 0).length) return
    setDialog(undefined)
    setSelected(new Set())
  }
  return (
    <>
      <h1 class="unseen">Entries</h1>
      <div class="tools">
        <Search label="Name, type, project or owner" value={find} onChange={(text) => setParameter('find', text)} />
        <Choice
          label="Show"
          value={show}
          onChange={(one) => setParameter('show', one)}
          options={[
            [
              '',
              <>
                All <small>{found.length}</small>
              </>,
            ],
            [
              'look',
              <>
                To look at{' '}
                <small>
                  {look.length}
                  {lacks('names') ? '+' : more}
                </small>
              </>,
            ],
            [
              'old',
              <>
                Older than {OLD_DAYS} days{' '}
                <small>
                  {old.length}
                  {more}
                </small>
              </>,
            ],
          ]}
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
      {[...places.keys()].map((one) => (
        <Ignored key={one} env={one} />
      ))}
      {columns.flatMap((column) =>
        (column.value?.unlisted ?? []).map((folder) => (
          <Notice key={`${column.env} ${folder}`} tone="warn">
            <span>
              {folder} in {column.env} cannot be listed, so its undeclared entries are not shown. Use plenum list.
            </span>
          </Notice>
        )),
      )}
      {done && (
        <Notice>
          <span>
            You {PAST[done.verb]} {plural(done.writes.length, 'entry', 'entries')}.
          </span>
          {done.verb === 'Delete' && (
            <Button
              look="link"
              onClick={() => setReview({ verb: 'Bring back', writes: done.writes.map(({ seen }) => takingBack(seen)) })}
            >
              Take back
            </Button>
          )}
        </Notice>
      )}
      {selected.size > 0 && (
        <Selection
          rows={all.filter(({ key }) => selected.has(key))}
          mayWrite={mayWrite}
          onReview={setReview}
          onClear={() => setSelected(new Set())}
        />
      )}
      <EntriesTable
        columns={columns}
        rows={rows}
        needed={rows === found ? undefined : found}
        selected={selected}
        isSelectable={(row) => ENVIRONMENTS.some((one) => mayWrite(one, row))}
        onLearnt={onLearnt}
        onSelect={(key) =>
          setSelected(new Set(selected.has(key) ? [...selected].filter((one) => one !== key) : [...selected, key]))
        }
      />
      {places.size > 0 && rows.length === 0 && (
        <div class="empty">
          <h2>{all.length === 0 ? `There are no entries in ${env} yet` : `No entry matches${more && ' so far'}`}</h2>
          {all.length === 0 && writable.size > 0 && (
            <>
              <p>Paste the lines of a .env file, or declare entries in plenum.yaml and apply it.</p>
              <Command text={applyCommand(env)} />
            </>
          )}
          {find && <a href={addressOf(`${env}/look-up/connection/${find.trim()}`)}>Look {find} up as Airflow does</a>}
        </div>
      )}
      {columns.some(({ value }) => value?.isWhole === false) && (
        <p class="quiet">
          You may not list the folders that all projects share. Look up finds an entry there that plenum.yaml does not
          declare.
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
  rows,
  mayWrite,
  onReview,
  onClear,
}: {
  rows: readonly Row[]
  mayWrite: (env: string, row: Row) => boolean
  onReview: (batch: Batch) => void
  onClear: () => void
}) {
  const [env, setEnv] = useState(defaultEnvironment)
  const { run, error, isBusy } = useAction()
  const isWritable = (where: string) => rows.every((row) => mayWrite(where, row))
  const prepare = (verb: Batch['verb'], writeOf: (seen: Seen) => Write | Promise<Write>) =>
    run(async () =>
      onReview({
        verb,
        writes: await mapBounded(rows, AT_ONCE, async ({ entry }) => writeOf(await counterpart(env, entry))),
      }),
    )
  return (
    <div class="tools foot">
      <Trouble error={error} />
      <span>{rows.length} selected in</span>
      <Select label="Environment" value={env} options={signedIn()} onChange={setEnv} />
      <div class="actions">
        <Button onClick={onClear}>Select none</Button>
        {signedIn().map(
          (to) =>
            to !== env &&
            isWritable(to) && (
              <Button key={to} isBusy={isBusy} onClick={() => prepare('Save', (seen) => copying(seen, to))}>
                Copy to {to}
              </Button>
            ),
        )}
        {isWritable(env) && (
          <Button isBusy={isBusy} onClick={() => prepare('Delete', deleting)}>
            Delete
          </Button>
        )}
      </div>
    </div>
  )
}
