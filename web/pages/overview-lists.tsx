/** The overview's lists: issues, missing entries and recent changes. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { EntryName } from '../../src/features/ui/routes/action.ts'
import type { Listing } from '../../src/features/ui/routes/list.ts'
import { entryAddress } from '../address.ts'
import { agoText, applyCommand, timeText } from '../format.ts'
import { type Batch, entriesOf } from '../model/changes.ts'
import { titleOf } from '../model/entry.ts'
import { Button, type WithChildren } from '../parts/controls.tsx'
import { Command, Prose, Tag } from '../parts/notices.tsx'
import type { Issue } from './entries-rows.ts'
import { type Gap, isRequired } from './overview-findings.ts'

const PAGE = 8
const MAX_NAMES = 100

export function Panel({ title, count, children }: WithChildren & { title: string; count?: number }) {
  return (
    <section class="panel" aria-label={title}>
      <h2>
        {title} {count !== undefined && count > 0 && <small>{count}</small>}
      </h2>
      {children}
    </section>
  )
}

/** A list that shows its first few items, with a "Show more" button for the rest. */
export function Lines<One>({ of: all, line }: { of: readonly One[]; line: (one: One) => ComponentChildren }) {
  const [shown, setShown] = useState(PAGE)
  if (all.length === 0) return null
  return (
    <ul class="lines">
      {all.slice(0, shown).map((one) => (
        <li>{line(one)}</li>
      ))}
      {all.length > shown && (
        <li>
          <Button look="link" onClick={() => setShown(shown * 3)}>
            Show more
          </Button>
        </li>
      )}
    </ul>
  )
}

export function EntryLink({ env, entry }: { env: string; entry: EntryName }) {
  return (
    <a href={entryAddress(env, entry)} title={`${entry.kind} of ${entry.project ?? 'no project'} in ${env}`}>
      <code>{titleOf(entry)}</code>
    </a>
  )
}

export function issueLine({ env, entry, tone, text }: Issue) {
  return (
    <>
      <div>
        <EntryLink env={env} entry={entry} /> <small>{entry.project}</small>
        <p class={tone}>
          <Prose text={text} />
        </p>
      </div>
      <Tag env={env} />
    </>
  )
}

const REASONS = {
  missing: 'Declared, but missing in',
  deleted: 'Declared, but deleted in',
  'left-out': 'Excluded or not yet applied in',
  undeclared: 'Not declared, and missing in',
} as const

export function gapLine(gaps: readonly Gap[]) {
  const entry = gaps[0]?.entry
  return (
    <div>
      <code>{entry && titleOf(entry)}</code> <small>{entry?.project}</small>
      {gaps.map((gap) => (
        <p class="gap">
          <span class={isRequired(gap) ? 'warn' : 'quiet'}>
            {REASONS[gap.reason]} {gap.env}
          </span>
          <Fix {...gap} />
        </p>
      ))}
    </div>
  )
}

function Fix({ env, entry, reason }: Gap) {
  if (reason === 'left-out') return <Command text={`plenum plan -e ${env}`} />
  if (reason === 'missing' && entry.source !== 'Vault') return <Command text={applyCommand(env)} />
  const verb = reason === 'deleted' ? 'Restore' : 'Add'
  return (
    <a href={entryAddress(env, entry)} aria-label={`${verb} ${entry.id} in ${env}`}>
      {verb}
    </a>
  )
}

export function needLine(need: Listing['needs'][number] & { readonly env: string }) {
  const { env, kind, id, users, scannedAt, isDeleted } = need
  const verb = isDeleted ? 'Restore' : 'Add'
  return (
    <div>
      <code>{id}</code> <small>{kind}</small>
      <p class="gap">
        <span class="warn">
          Used by {users}, but {isDeleted ? 'deleted' : 'not in Vault'} in {env}
        </span>
        <a href={entryAddress(env, need)} aria-label={`${verb} ${id} in ${env}`}>
          {verb}
        </a>
      </p>
      <small>
        Airflow may still find this id in its database or environment. DAG code scanned{' '}
        {agoText(Date.now() - scannedAt)}.
      </small>
    </div>
  )
}

export function changeLine(batch: Batch) {
  const [entry] = batch
  const { env, action, at, by, via, fields } = entry
  const entries = entriesOf(batch)
  const verb = [...new Set(batch.toReversed().map((one) => one.action))].join(' or ')
  return (
    <>
      <div>
        {batch.length === 1 ? (
          <p>
            <EntryLink env={env} entry={entry} /> {action}
            {fields && `: ${fields}`}
          </p>
        ) : (
          <details>
            <summary>
              {entries.length} entries {verb}
            </summary>
            <p class="names">
              {entries.slice(0, MAX_NAMES).map((one) => (
                <span>
                  <EntryLink env={env} entry={one} /> <small>{one.fields}</small>
                </span>
              ))}
              {entries.length > MAX_NAMES && <span>and {entries.length - MAX_NAMES} more</span>}
            </p>
          </details>
        )}
        <small title={timeText(at)}>{[agoText(Date.now() - at), by, via].filter(Boolean).join(' · ')}</small>
      </div>
      <Tag env={env} />
    </>
  )
}
