/**
 * Shows the information that `plenum apply` published about an entry: the DAGs that use the entry, and its rotation
 * status. Also shows how old that information is.
 */
import { groupBy } from '../../src/base/collections/groups.ts'
import { plural } from '../../src/base/text/plural.ts'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import type { IndexedUse } from '../../src/hub/formats/entry-index.ts'
import type { LoginState } from '../../src/hub/index.ts'
import { ageText, applyCommand, timeText } from '../format.ts'
import { Command } from '../parts/notices.tsx'
import { Ago, CollapsibleList, Section } from './entry-section.tsx'

export function UsedBy({ env, entry: { usage, uses } }: { env: string; entry: EntryView }) {
  if (!usage || !uses) {
    return (
      <Section title="Used by">
        <p class="quiet">
          Not known. The next <code>{applyCommand(env)}</code> looks for this entry in the DAG code of the hub’s folder.
        </p>
      </Section>
    )
  }
  const places = uses.places.flatMap((use) => (use.dags.length > 0 ? use.dags : ['']).map((dag) => ({ dag, ...use })))
  const { caveats, computed, total, scannedAt } = uses
  const lookups = computed?.uses ?? []
  const byDag = groupBy(places, ({ dag }) => dag)
  const items = [...usage.dags, ...usage.possible, ...(usage.files.length > 0 ? [''] : [])].map((dag) => (
    <li key={dag} class="use">
      {dag ? <code>{dag}</code> : 'Not in a known DAG'}
      {usage.possible.includes(dag) && <small> (possibly: the id is built at run time)</small>}
      {placesText(byDag.get(dag) ?? []).map((text) => (
        <small key={text}>{text}</small>
      ))}
    </li>
  ))
  return (
    <Section title="Used by" aside={usage.dagCount > 0 && <span class="quiet">{plural(usage.dagCount, 'DAG')}</span>}>
      {items.length > 0 ? (
        <CollapsibleList items={items} />
      ) : (
        <p>
          {caveats.length > 0
            ? 'No uses found, but a DAG may still use this entry.'
            : 'No DAG in the hub’s folder uses this entry.'}
        </p>
      )}
      {total && (
        <p class="quiet">
          This list is truncated. <code>plenum uses</code> shows all {total} uses.
        </p>
      )}
      {caveats.length > 0 && <p class="quiet">{caveats.join(' ')}</p>}
      {lookups.length > 0 && (
        <details class="use">
          <summary>
            {lookups.length < (computed?.count ?? 0) ? `The first ${lookups.length} lookups` : 'Show the lookups'}
          </summary>
          {placesText(lookups).map((text) => (
            <small key={text}>{text}</small>
          ))}
        </details>
      )}
      <small>
        DAG code scanned <Ago at={scannedAt} />
      </small>
    </Section>
  )
}

/** Formats uses as one string per file, such as `dags/load.py:5, 9`. */
function placesText(uses: readonly IndexedUse[]): string[] {
  return Array.from(
    groupBy(uses, ({ file }) => file),
    ([file, inFile]) => {
      const lines = [...new Set(inFile.map(({ line }) => line))]
      return `${file}:${lines.slice(0, 8).join(', ')}${lines.length > 8 ? ', …' : ''}`
    },
  )
}

const METHODS = {
  postgres: 'in PostgreSQL',
  mysql: 'in MySQL',
  snowflake: 'in Snowflake',
  generate: 'generated',
  command: 'by a command',
  hand: 'manually',
} as const

const LOGINS: Readonly<Record<LoginState, readonly [text: string, tone?: string]>> = {
  works: ['Passed its last test'],
  expiring: ['Expires before the next rotation', 'warn'],
  stale: ['Rejected by the target service', 'bad'],
  untested: ['Not tested since the last change', 'warn'],
}

export function Rotation({ entry: { rule, rotation: next, state: stored } }: { entry: EntryView }) {
  if (rule === undefined) return <Section title="Rotation" aside={<span class="quiet">No rule</span>} />
  const { state, login, command } = rule
  const isOpen = stored === 'there' && typeof state?.stage === 'string'
  const status = isOpen || next?.tone === 'warn' || next?.tone === 'bad' ? next : undefined
  return (
    <Section title="Rotation">
      <dl>
        <dt>Rule</dt>
        <dd>
          <code>{rule.field}</code>, {rule.everyMs === undefined ? 'on demand' : `every ${ageText(rule.everyMs)}`},{' '}
          {METHODS[rule.by]}
        </dd>
        <dt>Last</dt>
        <dd>{!state ? 'Not known' : state.rotatedAt === null ? 'Never' : dateText(state.rotatedAt)}</dd>
        {rule.everyMs !== undefined && (
          <>
            <dt>Next</dt>
            <dd>
              {state?.dueAt ? dateText(state.dueAt) : 'Not known'}{' '}
              {next && next.tone === undefined && <span class="quiet">({next.text})</span>}
            </dd>
          </>
        )}
        {status && (
          <>
            <dt>State</dt>
            <dd class={status.tone}>{status.detail}</dd>
          </>
        )}
        {login && (
          <>
            <dt>Login</dt>
            <dd class={LOGINS[login][1]}>{LOGINS[login][0]}</dd>
          </>
        )}
      </dl>
      {stored === 'there' && <Command text={command} />}
      {command.includes('--tested') && <small>Test the value yourself before you run this command.</small>}
      {!status && <small>{next?.detail}</small>}
    </Section>
  )
}

function dateText(time: number): string {
  return timeText(time).slice(0, 10)
}
