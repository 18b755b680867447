/**
 * The Overview screen: shows problems in the environments that the user is signed in to, and lists what could not be
 * checked.
 */
import { useMemo, useState } from 'preact/hooks'
import { plural } from '../../src/base/text/plural.ts'
import { recentChanges } from '../model/changes.ts'
import { Button } from '../parts/controls.tsx'
import { useLoad, useNow, useRedraw, useTitle, useWindowEvent } from '../parts/hooks.ts'
import { Notice, Pending } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { type Inventory, type Item, isIncomplete, readInventory } from '../vault/inventory.ts'
import { forgetCatalogs } from '../vault/read-catalogs.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { hasProblems } from '../vault/status.ts'
import { agoText, entryCount, listText, MINUTE, messageOf } from '../format.ts'
import { useRefresh } from './entries-loading.ts'
import { rowsOf } from './entries-rows.ts'
import { Compare } from './overview-compare.tsx'
import { findGaps, findIssues, isRequired, environmentsWithProblems } from './overview-findings.ts'
import { changeLine, gapLine, issueLine, Lines, Panel } from './overview-lists.tsx'
import { findNeeds, needLine, uncheckedNeeds } from './overview-needs.tsx'
import { StatusCard, useStatus } from './overview-status.tsx'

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
    return { env, value: error === undefined ? value : undefined, error, status: useStatus(env, round) }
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
  const lacksNeeds = columns.some(({ env, value }) => value && uncheckedNeeds(env, value))
  const none = (text: string, mayLack = false) =>
    isLoading ? (
      <Pending of={{}} />
    ) : (
      <p class="quiet">{isPartial || mayLack ? 'None found, but not everything was checked.' : text}</p>
    )
  const [tone, heading] =
    needing.length > 0
      ? ['warn', `Needs attention in ${listText(needing)}`]
      : failed.length > 0
        ? ['warn', `Could not check ${listText(failed)}`]
        : isChecking
          ? ['quiet', 'Checking…']
          : needs.length > 0
            ? ['quiet', 'DAGs use ids that are not in Vault']
            : unconfirmed.some(isIncomplete)
              ? ['quiet', `No problems found, ${entryCount(unconfirmed.filter(isIncomplete).length)} not checked`]
              : unconfirmed.length > 0
                ? ['quiet', `No problems found as of ${agoText(now - oldestOf(unconfirmed))}`]
                : ['good', 'The completed checks found no problems']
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
        {cards.map(({ env, status }) => (
          <StatusCard key={env} env={env} status={status} />
        ))}
      </div>
      {isUnread ? (
        <p class="quiet">No entries were checked.</p>
      ) : (
        <div class="halves">
          <div>
            <Panel title="Issues" count={issues.length}>
              <Lines of={issues} line={issueLine} />
              {missing.length > 0 ? (
                <p class="quiet">
                  {plural(missing.length, 'declared entry is', 'declared entries are')} missing: see below.
                </p>
              ) : (
                issues.length === 0 && none('No issues found.')
              )}
            </Panel>
            <Panel title="Missing entries" count={gaps.length + needs.length}>
              {gaps.length + needs.length === 0 && none('No missing entries.', lacksNeeds)}
              <Lines
                of={[...missing, ...needs, ...gaps.slice(missing.length)]}
                line={(one) => (Array.isArray(one) ? gapLine(one) : needLine(one))}
              />
            </Panel>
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
                  Whether connections work, and whether Airflow can read them. Run <code>plenum test --all</code> and{' '}
                  <code>plenum verify</code> to check.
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
  const denied = items.filter(({ lacks }) => lacks === 'right')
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
