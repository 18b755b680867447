/**
 * Shows the information that `plenum apply` published about an entry: the DAGs that use the entry, and its rotation
 * status. Also shows how old that information is.
 */
import { groupBy } from '../../src/base/collections/groups.ts'
import { plural } from '../../src/base/text/plural.ts'
import type { IndexedRotation, IndexedUse } from '../../src/hub/formats/entry-index.ts'
import { entryName } from '../../src/hub/entry-name.ts'
import { type LoginState, readLoginMark } from '../../src/hub/formats/login-mark.ts'
import { isDefinedInConfig } from '../model/entry.ts'
import { dagsOf, type Indexed, indexedVersion, nextRotation } from '../model/published.ts'
import { usageCaveats } from '../model/usage.ts'
import { useNow } from '../parts/hooks.ts'
import { Command } from '../parts/notices.tsx'
import type { EntrySnapshot } from '../vault/catalogs.ts'
import { ageText, applyCommand, MINUTE, timeText } from '../format.ts'
import { Ago, CollapsibleList, Section } from './entry-section.tsx'

interface PublishedProps {
  readonly seen: EntrySnapshot
  readonly indexed: Indexed | undefined
}

export function UsedBy({ seen: { env, entry }, indexed }: PublishedProps) {
  const usage = dagsOf(indexed)
  if (!usage || !indexed?.usesAt) {
    return (
      <Section title="Used by">
        <p class="quiet">
          Not known.{' '}
          {indexed?.usesAt === null ? (
            'plenum apply has not found any DAG code in the hub’s folder.'
          ) : (
            <>
              The next <code>{applyCommand(env)}</code> scans the DAG code for this entry.
            </>
          )}
        </p>
      </Section>
    )
  }
  const places = (indexed.row?.uses ?? []).flatMap((use) =>
    (use.dags.length > 0 ? use.dags : ['']).map((dag) => ({ dag, ...use })),
  )
  const caveats = usageCaveats(entry.kind, indexed)
  const lookups = indexed.computed?.uses ?? []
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
      {indexed.row?.useTotals && (
        <p class="quiet">
          This list is truncated. <code>plenum uses</code> shows all {indexed.row.useTotals.uses} uses.
        </p>
      )}
      {caveats.length > 0 && <p class="quiet">{caveats.join(' ')}</p>}
      {lookups.length > 0 && (
        <details class="use">
          <summary>
            {lookups.length < (indexed.computed?.count ?? 0)
              ? `The first ${lookups.length} lookups`
              : 'Show the lookups'}
          </summary>
          {placesText(lookups).map((text) => (
            <small key={text}>{text}</small>
          ))}
        </details>
      )}
      <small>
        DAG code scanned <Ago at={indexed.usesAt} />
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

export function Rotation({ seen, indexed }: PublishedProps) {
  const { env, entry, history } = seen
  const now = useNow(MINUTE)
  const row = indexed?.row
  const rule = entry.declared?.rotate ?? row?.rotation
  if (rule === undefined) {
    // Without an index, it is unknown whether the entry has a rotation rule. The last apply may have used an older
    // release, which wrote no index and did not always store the rules in Vault.
    const text = isDefinedInConfig(entry) && indexed === undefined ? 'Not known until the next apply' : 'No rule'
    return <Section title="Rotation" aside={<span class="quiet">{text}</span>} />
  }
  const state = row?.rotation?.state
  const login = loginOf(seen, rule, indexed)
  // Ignore the credential test result in the index. The entry's metadata has a more recent result, which is shown on a
  // separate line.
  const next = nextRotation(
    row && { ...row, rotation: { ...rule, state: state && { ...state, login: null } } },
    history,
    now,
  )
  const isOpen = history?.state === 'there' && typeof state?.stage === 'string'
  const status = isOpen || next?.tone === 'warn' || next?.tone === 'bad' ? next : undefined
  const isChanged = indexedVersion(row, history) === undefined
  const needsCheck = !status && (login === 'untested' || login === 'stale')
  const name = entryName(entry.catalog?.entries ?? [], entry)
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
      {history?.state === 'there' && (
        <Command
          text={`plenum rotate ${name}${needsCheck ? ` --check${rule.by === 'hand' ? ' --tested' : ''}` : ''} -e ${env}`}
        />
      )}
      {needsCheck && rule.by === 'hand' && <small>Test the value yourself before you run this command.</small>}
      {!status && (
        <small>
          {state ? (
            <>
              Checked <Ago at={state.checkedAt} />
              {isChanged && '. The entry has changed since, so the dates may be out of date.'}
            </>
          ) : (
            'The rotation status is not available in the web UI yet.'
          )}
        </small>
      )}
    </Section>
  )
}

function loginOf(
  { history }: EntrySnapshot,
  { by }: IndexedRotation,
  indexed: Indexed | undefined,
): LoginState | undefined {
  if (by === 'generate' || history?.state !== 'there') return undefined
  const mark = readLoginMark(history.marks)
  if (mark) return mark.version === history.number ? mark.state : 'untested'
  return indexed?.row?.rotation?.state?.login ? 'untested' : undefined
}

function dateText(time: number): string {
  return timeText(time).slice(0, 10)
}
