/**
 * The Overview screen: shows problems in the environments that the user is signed in to, and lists what could not be
 * checked.
 */
import { useMemo, useState } from 'preact/hooks'
import { recentChanges } from '../model/changes.ts'
import { Button } from '../parts/controls.tsx'
import { useLoad, useNow, useRedraw, useTitle, useWindowEvent } from '../parts/hooks.ts'
import { Notice, Pending } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { type Inventory, type Item, isAwaitingApply, isIncomplete, readInventory } from '../vault/inventory.ts'
import { forgetCatalogs } from '../vault/read-catalogs.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { hasProblems } from '../vault/status.ts'
import { agoText, entryCount, MINUTE, messageOf } from '../format.ts'
import { useRefresh } from './entries-loading.ts'
import { filtered, rowsOf } from './entries-rows.ts'
import { withEnvVarRows } from './entries-variables.ts'
import { Compare } from './overview-compare.tsx'
import { findGaps, findIssues, isRequired, missingText, environmentsWithProblems } from './overview-findings.ts'
import { changeLine, gapLine, issueLine, Lines, Panel } from './overview-lists.tsx'
import { findNeeds, needLine, uncheckedNeeds } from './overview-needs.tsx'
import { StatusCard, useStatus } from './overview-status.tsx'
import { headlineOf, shownSections } from './overview-health.ts'
import { isLocal } from '../vault/local.ts'

const oldestOf = (items: readonly Item[]) => items.reduce((low, { asOf = 0 }) => Math.min(low, asOf), Infinity)

export function Overview() {
  useTitle('Overview')
  const now = useNow(MINUTE)
  const [round, nextRound] = useRedraw()
  const [refreshedAt, setRefreshedAt] = useState<number>()
  const live = useRefresh(() => {
    for (const env of ENVIRONMENTS) forgetCatalogs(env)
    nextRound()
  })
  // Load each environment separately, so that a slow one does not delay the others.
  const all = ENVIRONMENTS.map((env) => {
    const load = async () => (sessions.has(env) ? readInventory(env) : undefined)
    const { value, error, reload } = useLoad(load, [sessions.get(env)?.token, round])
    useWindowEvent('published', reload)
    const status = useStatus(env, round)
    const sections = shownSections(status.value, value?.items ?? [], now)
    return { env, value: error === undefined ? value : undefined, error, status, sections }
  })
  const columns = all.filter(({ env }) => sessions.has(env))
  const { rows, issues, gaps, changes } = useMemo(
    () => {
      const found = rowsOf(columns)
      const items = found.flatMap((row) => row.items)
      return { rows: found, issues: findIssues(found), gaps: findGaps(found, columns), changes: recentChanges(items) }
    },
    all.map(({ value }) => value),
  )

  const needs = useMemo(() => findNeeds(columns), [rows])
  // The same number as on the Issues filter of the entry list.
  const issueCount = useMemo(() => filtered(withEnvVarRows(rows)).issues.length, [rows])
  const troubled = environmentsWithProblems(issues, gaps)
  const needing = columns.flatMap(({ env, status }) => (troubled.has(env) || hasProblems(status.value) ? env : []))
  const failed = columns.flatMap(({ env, error, status }) => ((error ?? status.error) === undefined ? [] : env))
  const isLoading = columns.some(({ value, error }) => (value ?? error) === undefined)
  const isRefreshing = columns.some(({ value }) => value !== undefined && value.readAt < (refreshedAt ?? 0))
  const isChecking =
    isLoading ||
    isRefreshing ||
    columns.some(({ status }) => status.isBusy || (status.value ?? status.error) === undefined)
  const refresh = () => {
    if (isRefreshing) return
    setRefreshedAt(Date.now())
    live.refresh(rows)
  }
  const items = rows.flatMap((row) => row.items)
  const unconfirmed = items.filter((item) => isIncomplete(item) || (item.asOf ?? Infinity) < (refreshedAt ?? Infinity))
  const isPartial =
    columns.some(({ value }) => value?.isWhole !== true) || unconfirmed.length > 0 || items.some((item) => item.lacks)
  const isUnread = columns.every(({ error }) => error !== undefined)
  const missing = gaps.filter((ofEntry) => ofEntry.some(isRequired))
  const doubtful = [...needs, ...gaps.slice(missing.length)]
  const sections = columns.flatMap((column) => column.sections)
  const hasStatusProblem = sections.some(({ state }) => state === 'problem')
  // The status check reads plenum.yaml even if the inventory could not, or skipped it because the hub is large.
  const knowsLess = columns.some(
    (one) =>
      one.value?.isAsApplied !== false &&
      one.sections.some(({ name, state }) => name === 'entries' && state === 'problem'),
  )
  const lacksNeeds = columns.some(({ env, value }) => value && uncheckedNeeds(env, value))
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
    uncheckedEntries: unconfirmed.filter(isIncomplete).length,
    age: unconfirmed.length === 0 ? undefined : now - oldestOf(unconfirmed),
    isPartial: isPartial || lacksNeeds || columns.length < all.length || !isLocal,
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
          {live.progress && (
            <small role="status">
              Checked {live.progress.done} of {live.progress.total}
            </small>
          )}
          <Button isBusy={isRefreshing} onClick={refresh}>
            Refresh
          </Button>
        </div>
      </div>
      {columns.map(({ env, value, error }) =>
        error === undefined ? (
          value?.ignored.map((text) => (
            <Notice key={text} tone="warn">
              {text}
            </Notice>
          ))
        ) : (
          <Pending key={env} of={{ error }} />
        ),
      )}
      {live.error !== undefined && failed.length === 0 && (
        <Notice tone="warn">The last refresh did not finish. {messageOf(live.error)}</Notice>
      )}
      <h2 class="unseen">Status</h2>
      <div class="cards">
        {cards.map((card) => (
          <StatusCard key={card.env} {...card} now={now} />
        ))}
      </div>
      {isUnread ? (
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
              {knowsLess ? (
                <p class="quiet">For entries declared since the last apply, see the status above.</p>
              ) : (
                missing.length === 0 && none('No declared entry is missing.')
              )}
            </Panel>
            {doubtful.length > 0 && (
              <Panel title="Possibly missing" count={doubtful.length}>
                <Lines of={doubtful} line={(one) => (Array.isArray(one) ? gapLine(one) : needLine(one))} />
              </Panel>
            )}
            {ENVIRONMENTS.length > 1 && (
              <Compare rows={rows.filter(({ entry }) => entry.sharedBy === undefined)} columns={all} />
            )}
            <Panel title="Not checked">
              <ul class="unchecked">
                {all.map(({ env, value, error }) =>
                  !sessions.has(env) ? (
                    <li key={env}>
                      {env}: you are not signed in. <SignInLink env={env} />
                    </li>
                  ) : value ? (
                    <Unchecked
                      key={env}
                      env={env}
                      inventory={value}
                      items={items.filter((one) => one.env === env)}
                      unconfirmed={unconfirmed.filter((one) => one.env === env)}
                    />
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
            {changes.length === 0 ? none('Nothing has been written yet.') : <Lines of={changes} line={changeLine} />}
          </Panel>
        </div>
      )}
    </div>
  )
}

interface UncheckedProps {
  readonly env: string
  readonly inventory: Inventory
  readonly items: readonly Item[]
  readonly unconfirmed: readonly Item[]
}

function Unchecked({ env, inventory, items, unconfirmed }: UncheckedProps) {
  const ofDags = uncheckedNeeds(env, inventory)
  const denied = items.filter((item) => item.lacks === 'right' && !isAwaitingApply(item))
  const oldest = oldestOf(unconfirmed)
  return (
    <>
      {unconfirmed.length > 0 && (
        <li>
          {env}: {entryCount(unconfirmed.length)}
          {oldest > 0
            ? `, last seen ${agoText(Date.now() - oldest)}. Later changes outside Plenum are not shown.`
            : '.'}{' '}
          Click Refresh to check now.
        </li>
      )}
      {denied.length > 0 && (
        <li>
          {env}: {entryCount(denied.length)} that you do not have permission to see.
        </li>
      )}
      {inventory.isAsApplied && <li>{env}: entries added to or removed from plenum.yaml since the last apply.</li>}
      {ofDags && (
        <li>
          {env}: {ofDags}
        </li>
      )}
      {!inventory.isWhole && <li>{env}: undeclared entries in folders that could not be listed.</li>}
    </>
  )
}
