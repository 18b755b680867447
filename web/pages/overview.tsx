/**
 * The Overview screen: shows problems in the environments that the user is signed in to, and lists what could not be
 * checked.
 */
import { useMemo } from 'preact/hooks'
import { timeText } from '../format.ts'
import { recentChanges } from '../model/changes.ts'
import { Button } from '../parts/controls.tsx'
import { useLoad, useTitle } from '../parts/hooks.ts'
import { Pending, Prose } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { ask } from '../vault/api.ts'
import type { Inventory } from '../vault/listing.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { useColumns } from './entries-loading.ts'
import { filtered, rowsOf } from './entries-rows.ts'
import { ListNotices } from './entries-status.tsx'
import { Compare } from './overview-compare.tsx'
import { findGaps, findIssues, isRequired, missingText } from './overview-findings.ts'
import { hasProblems, headlineOf } from './overview-health.ts'
import { Lines, Panel, changeLine, gapLine, issueLine, needLine } from './overview-lists.tsx'
import { StatusCard, useStatus } from './overview-status.tsx'
export function Overview() {
  useTitle('Overview')
  const { columns: lists, isLoading, reload, round } = useColumns()
  const all = lists.map((column) => {
    const { env, error, isLoading: isOld } = column
    const load = async () => (sessions.has(env) ? ask(env, 'changes', {}) : [])
    const changes = useLoad(load, [sessions.get(env)?.token, round])
    const status = useStatus(env, round)
    // A list from an earlier visit may be shown only on the Entries screen, which says how old it is.
    return { env, error, value: error === undefined && !isOld ? column.value : undefined, status, changes }
  })
  const columns = all.filter(({ env }) => sessions.has(env))
  const { rows, issues, gaps } = useMemo(
    () => {
      const found = rowsOf(columns)
      return { rows: found, issues: findIssues(found), gaps: findGaps(found, columns) }
    },
    all.map(({ value }) => value),
  )
  const changes = recentChanges(
    columns.flatMap(({ env, changes: { value = [] } }) => value.map((one) => ({ ...one, env }))),
  )
  const needs = columns.flatMap(({ env, value }) => value?.needs.map((one) => ({ ...one, env })) ?? [])
  // The same number as on the Issues filter of the entry list.
  const issueCount = useMemo(() => filtered(rows).issues.length, [rows])
  const troubled = new Set([...issues, ...gaps.flat().filter(isRequired)].map(({ env }) => env))
  const needing = columns.flatMap(({ env, status }) => (troubled.has(env) || hasProblems(status.value) ? env : []))
  const failed = columns.flatMap(({ env, error, status }) => ((error ?? status.error) === undefined ? [] : env))
  const isChecking =
    isLoading || columns.some(({ status }) => status.isBusy || (status.value ?? status.error) === undefined)
  const isPartial = columns.some(({ value }) => value?.isWhole !== true || value.asOf !== undefined)
  const missing = gaps.filter((ofEntry) => ofEntry.some(isRequired))
  const doubtful = [...needs, ...gaps.slice(missing.length)]
  const sections = columns.flatMap(({ status }) => status.value?.sections ?? [])
  const hasStatusProblem = sections.some(({ state }) => state === 'problem')
  const none = (text: string, mayLack = false) =>
    isChecking ? (
      <Pending of={{}} />
    ) : (
      <p class="quiet">{isPartial || mayLack ? 'None found, but not everything was checked.' : text}</p>
    )
  const [tone, heading] = headlineOf({
    needing,
    failed,
    isChecking,
    hasNeeds: needs.length > 0,
    sections,
    isPartial: isPartial || columns.some(({ value }) => value?.uncheckedNeeds) || columns.length < all.length,
  })
  // An environment that failed to load gets no card. The banner above the cards shows its error.
  const cards = columns.filter(({ error, status }) => error === undefined || status.value !== undefined)
  return (
    <div class="overview">
      <div class="tools">
        <h1 aria-live="polite">
          <i class={`dot ${tone}`} />
          {heading}
        </h1>
        <div class="actions">
          <Button isBusy={isLoading} onClick={() => isLoading || reload(true)}>
            Refresh
          </Button>
        </div>
      </div>
      {columns.map(({ env, error }) => error !== undefined && <Pending key={env} of={{ error }} />)}
      <ListNotices columns={columns} />
      <h2 class="unseen">Status</h2>
      <div class="cards">
        {cards.map(({ env, status }) => (
          <StatusCard key={env} env={env} status={status} />
        ))}
      </div>
      {columns.every(({ error }) => error !== undefined) ? (
        <p class="quiet">No entries were checked.</p>
      ) : (
        <div class="halves">
          <div>
            <Panel title="Issues" count={issueCount}>
              <Lines of={issues} line={issueLine} />
              {missing.length > 0 && <p class="quiet">{missingText(missing)}: see below.</p>}
              {hasStatusProblem && <p class="quiet">The status check found problems: see above.</p>}
              {issueCount === 0 &&
                !hasStatusProblem &&
                none('No issues found.', failed.length > 0 || sections.some(({ state }) => state === 'not-checked'))}
            </Panel>
            <Panel title="Missing entries" count={missing.length}>
              <Lines of={missing} line={gapLine} />
              {missing.length === 0 && none('No declared entry is missing.')}
            </Panel>
            {doubtful.length > 0 && (
              <Panel title="Possibly missing" count={doubtful.length}>
                <Lines of={doubtful} line={(one) => (Array.isArray(one) ? gapLine(one) : needLine(one))} />
              </Panel>
            )}
            {ENVIRONMENTS.length > 1 && <Compare rows={rows} columns={all} />}
            <Panel title="Not checked">
              <ul class="unchecked">
                {all.map(({ env, value, error }) =>
                  !sessions.has(env) ? (
                    <li key={env}>
                      {env}: you are not signed in. <SignInLink env={env} />
                    </li>
                  ) : value ? (
                    uncheckedIn(value).map((text) => (
                      <li key={env + text}>
                        {env}: <Prose text={text} />
                      </li>
                    ))
                  ) : (
                    error !== undefined && <li key={env}>{env}: its entries could not be listed.</li>
                  ),
                )}
                <li>
                  Whether connections work. Run <code>plenum test --all</code> to check.
                </li>
              </ul>
            </Panel>
          </div>
          <Panel title="Recent changes">
            <Lines of={changes} line={changeLine} />
            {columns.map(({ env, error, changes: loaded }) => error === undefined && <Pending key={env} of={loaded} />)}
            {columns.every((one) => one.changes.value?.length === 0) && none('Nothing has been written yet.')}
          </Panel>
        </div>
      )}
    </div>
  )
}

function uncheckedIn({ asOf, isAsApplied, uncheckedNeeds, isWhole }: Inventory): string[] {
  return [
    asOf !== undefined &&
      `changes to the list that were made outside Plenum since ${timeText(asOf)}. Click Refresh to check now.`,
    isAsApplied && 'entries added to or removed from plenum.yaml since the last apply.',
    uncheckedNeeds,
    !isWhole && 'undeclared entries in folders that could not be listed.',
  ].filter((one) => typeof one === 'string')
}
