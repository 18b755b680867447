/** The overview panel that compares secrets across environments. The comparison runs only on request. */
import { useEffect, useState } from 'preact/hooks'
import { groupBy } from '../../src/base/collections/groups.ts'
import { abridged, plural } from '../../src/base/text/plural.ts'
import { Button } from '../parts/controls.tsx'
import { Notice, ErrorNotice } from '../parts/notices.tsx'
import { type Comparison, compareAll } from '../vault/compare.ts'
import { entryCount, listText } from '../format.ts'
import { type Column, isKnown, type Row } from './entries-rows.ts'
import { EntryLink, Lines, Panel } from './overview-lists.tsx'

interface Running {
  readonly stop: AbortController
  readonly total: number
}

interface Finished {
  readonly comparison: Comparison
  readonly compared: readonly string[]
  /** Environments and folders that were not compared because their entries could not be listed. */
  readonly skipped: readonly string[]
}

/** The "Compare environments" panel. `columns` must include every environment of the hub. */
export function Compare({ rows, columns }: { rows: readonly Row[]; columns: readonly Column[] }) {
  const [running, setRunning] = useState<Running>()
  const [done, setDone] = useState(0)
  const [outcome, setOutcome] = useState<Finished | { error: unknown } | 'cancelled'>()
  useEffect(() => () => running?.stop.abort(), [running])
  const compared = columns.flatMap(({ env, value }) => (value ? env : []))
  // Skip an entry only if Vault has confirmed that the entry has no value. The project's index is not enough, because
  // it may be out of date.
  const wanted = rows.map(({ items }) =>
    items.filter((item) => !isKnown(item) || item.asOf !== undefined || item.history?.state === 'there'),
  )
  const total = wanted.flat().length

  const start = () => {
    const stop = new AbortController()
    const skipped = columns.flatMap(({ env, value }) =>
      value === undefined
        ? env
        : value.isWhole
          ? []
          : `undeclared entries in ${env}, in folders that you do not have permission to list`,
    )
    const finish = (result: NonNullable<typeof outcome>) => {
      if (stop.signal.aborted) return
      setOutcome(result)
      setRunning(undefined)
    }
    setOutcome(undefined)
    setDone(0)
    setRunning({ stop, total })
    const onProgress = (count: number) => void (stop.signal.aborted || setDone(count))
    compareAll(wanted, { signal: stop.signal, onProgress }).then(
      (comparison) => finish({ comparison, compared, skipped }),
      (error: unknown) => finish({ error }),
    )
  }
  const cancel = () => {
    running?.stop.abort()
    setRunning(undefined)
    setOutcome('cancelled')
  }
  return (
    <Panel title="Compare environments">
      <p class="quiet">
        Finds secrets that are reused across environments, and entries whose fields differ.{' '}
        {compared.length < 2
          ? 'Sign in to at least two environments to compare them.'
          : `This reads ${plural(total, 'value')} under your account, and the audit log records each read. No value is shown or stored.`}
      </p>
      {compared.length > 1 && (
        <div class="tools">
          <Button onClick={running ? cancel : start}>{running ? 'Cancel' : 'Compare secrets'}</Button>
          {running && (
            <>
              <progress aria-label="Values read" value={done} max={running.total} />
              <small>
                {done} of {running.total}
              </small>
            </>
          )}
        </div>
      )}
      <div role="status">
        {outcome === 'cancelled' && <p>Cancelled. Nothing was compared.</p>}
        {typeof outcome === 'object' && 'comparison' in outcome && <Summary {...outcome} />}
      </div>
      {typeof outcome === 'object' &&
        ('error' in outcome ? <ErrorNotice error={outcome.error} /> : <Results {...outcome} />)}
    </Panel>
  )
}

function Summary({ comparison: { read, shared, shapes, unread }, compared }: Finished) {
  if (read === 0) return <b>Nothing was compared: no value could be read.</b>
  return (
    <p>
      <b>
        {plural(shared.length, 'shared secret')}, {entryCount(shapes.length)} with different fields
      </b>{' '}
      in {unread.length > 0 && `only ${read} of `}
      {plural(read + unread.length, 'value')} from {listText(compared)}.
    </p>
  )
}

function Results({ comparison: { shared, shapes, unread }, skipped }: Finished) {
  const failures = groupBy(
    unread,
    ({ env, isDenied }) => `in ${env} (${isDenied ? 'permission denied' : 'the request failed'})`,
  )
  const gaps = [
    ...Array.from(
      failures,
      ([why, all]) => `${entryCount(all.length)} ${why}: ${abridged(all.map(({ entry }) => entry.id).sort(), 3)}`,
    ),
    ...skipped,
  ]
  return (
    <>
      {gaps.map((text) => (
        <Notice key={text} tone="warn">
          Not compared: {text}
        </Notice>
      ))}
      <Lines of={shared} line={sharedLine} />
      <Lines of={shapes} line={shapeLine} />
    </>
  )
}

const MAX_PLACES = 4

function sharedLine(places: Comparison['shared'][number]) {
  const fields = [
    ...groupBy(places, ({ entry, field }) => `${entry.catalog?.project} ${entry.kind} ${entry.id} ${field}`).values(),
  ]
  const environments = [...new Set(places.map(({ env }) => env))]
  const placesOf = (some: typeof fields) =>
    some.map(
      ([first, ...rest]) =>
        first && (
          <p>
            <EntryLink env={(rest.at(-1) ?? first).env} entry={first.entry} /> {first.field}{' '}
            {rest.length + 1 < environments.length && (
              <small>{[first, ...rest].map(({ env }) => env).join(', ')}</small>
            )}
          </p>
        ),
    )
  return (
    <div>
      <p class="warn">Same secret in {listText(environments)}</p>
      {placesOf(fields.slice(0, MAX_PLACES))}
      {fields.length > MAX_PLACES && (
        <details>
          <summary>{fields.length - MAX_PLACES} more</summary>
          {placesOf(fields.slice(MAX_PLACES))}
        </details>
      )}
    </div>
  )
}

function shapeLine(gaps: Comparison['shapes'][number]) {
  return (
    <div>
      <p class="warn">Different fields</p>
      {gaps.map(({ env, entry, lacking }) => (
        <p>
          <EntryLink env={env} entry={entry} /> has no {abridged(lacking, 4)} in {env}
        </p>
      ))}
    </div>
  )
}
