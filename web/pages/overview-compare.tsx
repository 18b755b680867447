/** The overview panel that compares secrets across environments. The comparison runs only on request. */
import { useEffect, useState } from 'preact/hooks'
import { groupBy } from '../../src/base/collections/groups.ts'
import { plural } from '../../src/base/text/plural.ts'
import type { Comparison } from '../../src/features/ui/routes/environments.ts'
import { entryCount, listText } from '../format.ts'
import { Button } from '../parts/controls.tsx'
import { ErrorNotice } from '../parts/notices.tsx'
import { ask } from '../vault/api.ts'
import { tokenFor } from '../vault/session.ts'
import type { Column, Row } from './entries-rows.ts'
import { EntryLink, Lines, Panel } from './overview-lists.tsx'

/** The "Compare environments" panel. `columns` must include every environment of the hub. */
export function Compare({ rows, columns }: { rows: readonly Row[]; columns: readonly Column[] }) {
  const [running, setRunning] = useState<AbortController>()
  const [outcome, setOutcome] = useState<Comparison | { error: unknown } | 'cancelled'>()
  useEffect(() => () => running?.abort(), [running])
  const [first, ...others] = columns.flatMap(({ env, value }) => (value ? env : []))
  const total = rows
    .flatMap(({ items }) => items)
    .filter(({ entry, pointer }) => !pointer && entry.state === 'there').length
  const finish = (result: typeof outcome) => {
    setOutcome(result)
    setRunning(undefined)
  }
  const start = async (env: string) => {
    const stop = new AbortController()
    setOutcome(undefined)
    setRunning(stop)
    const compare = async () =>
      ask(env, 'compare', { tokens: Object.fromEntries(others.map((one) => [one, tokenFor(one)])) }, stop.signal)
    const result = await compare().catch((error: unknown) => ({ error }))
    if (!stop.signal.aborted) finish(result)
  }
  return (
    <Panel title="Compare environments">
      <p class="quiet">
        Finds secrets that are reused across environments.{' '}
        {others.length === 0
          ? 'Sign in to at least two environments to compare them.'
          : `This reads up to ${plural(total, 'value')} under your account, and the audit log records each read. No value is shown or stored.`}
      </p>
      {first !== undefined && others.length > 0 && (
        <div class="tools">
          <Button onClick={running ? () => finish('cancelled') : () => void start(first)}>
            {running ? 'Cancel' : 'Compare secrets'}
          </Button>
          {running && <progress aria-label="Reading values" />}
        </div>
      )}
      <div role="status">
        {outcome === 'cancelled' && <p>Cancelled. Nothing was compared.</p>}
        {typeof outcome === 'object' && 'entries' in outcome && (
          <p>
            <b>{plural(outcome.sharedSecrets.length, 'shared secret')}</b> in {entryCount(outcome.entries.length)} of{' '}
            {listText(outcome.environments)}.
          </p>
        )}
      </div>
      {typeof outcome === 'object' &&
        ('error' in outcome ? (
          <ErrorNotice error={outcome.error} />
        ) : (
          <Lines of={outcome.sharedSecrets} line={sharedLine} />
        ))}
    </Panel>
  )
}

const MAX_PLACES = 4

function sharedLine(places: Comparison['sharedSecrets'][number]) {
  const fields = [...groupBy(places, ({ kind, id, field }) => `${kind} ${id} ${field}`).values()]
  const environments = [...new Set(places.map(({ environment }) => environment))]
  const placesOf = (some: typeof fields) =>
    some.map(
      ([first, ...rest]) =>
        first && (
          <p>
            <EntryLink env={(rest.at(-1) ?? first).environment} entry={first} /> {first.field}{' '}
            {rest.length + 1 < environments.length && (
              <small>{[first, ...rest].map(({ environment }) => environment).join(', ')}</small>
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
