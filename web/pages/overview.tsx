/** The overview: what needs attention in the environments that the person is signed in to, and what was not checked. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { plural } from '../../src/base/text/plural.ts'
import { recentChanges } from '../model/changes.ts'
import { Button } from '../parts/controls.tsx'
import { useAction, useLoad, useRedraw, useTitle } from '../parts/hooks.ts'
import { Ignored } from '../parts/ignored.tsx'
import { Pending, Trouble } from '../parts/notices.tsx'
import { SignInLink } from '../parts/sign-in-link.tsx'
import { complete, type Inventory, isUnconfirmed, type Item, readInventory } from '../vault/inventory.ts'
import { AT_ONCE } from '../vault/kv.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { hasProblems } from '../vault/status.ts'
import { agoText, listText } from '../words.ts'
import { rowsOf } from './entries-rows.ts'
import { Compare } from './overview-compare.tsx'
import { findGaps, findIssues, troubledBy } from './overview-findings.ts'
import { changeLine, gapLine, issueLine, Lines, Panel } from './overview-lists.tsx'
import { StatusCard, useStatus } from './overview-status.tsx'

const entryCount = ({ length }: readonly unknown[]) => plural(length, 'entry', 'entries')

export function Overview() {
  useTitle('Overview')
  const [round, refresh] = useRedraw()
  const [learnt, onLearnt] = useRedraw()
  // Each environment loads by itself, so that a slow one does not hold up the others.
  const all = ENVIRONMENTS.map((env) => {
    const load = async () => (sessions.has(env) ? readInventory(env) : undefined)
    const { value, error } = useLoad(load, [sessions.get(env)?.token, round])
    return { env, value: error === undefined ? value : undefined, error, status: useStatus(env, round) }
  })
  const columns = all.filter(({ env }) => sessions.has(env))
  const { rows, issues, gaps, changes } = useMemo(() => {
    const found = rowsOf(columns)
    const items = found.flatMap((row) => row.items)
    return { rows: found, issues: findIssues(found), gaps: findGaps(found, columns), changes: recentChanges(items) }
  }, [learnt, ...all.map(({ value }) => value)])

  const troubled = troubledBy(issues, gaps)
  const needing = columns.flatMap(({ env, status }) => (troubled.has(env) || hasProblems(status.value) ? env : []))
  const failed = columns.flatMap(({ env, error, status }) => ((error ?? status.error) === undefined ? [] : env))
  const isLoading = columns.some(({ value, error }) => (value ?? error) === undefined)
  const isChecking = isLoading || columns.some(({ status }) => (status.value ?? status.error) === undefined)
  const items = rows.flatMap((row) => row.items)
  const isPartial =
    columns.some(({ value }) => value?.isWhole !== true) || items.some((item) => item.lacks ?? item.asOf)
  const none = (text: string) =>
    isLoading ? <Pending of={{}} /> : <p class="quiet">{isPartial ? 'None found in what was checked.' : text}</p>
  const [tone, heading] =
    needing.length > 0
      ? ['warn', `Needs attention in ${listText(needing)}`]
      : failed.length > 0
        ? ['warn', `Could not check ${listText(failed)}`]
        : isChecking
          ? ['quiet', 'Checking…']
          : ['good', 'No problems found in what was checked']
  return (
    <div class="overview">
      <div class="tools">
        <h1 aria-live="polite">
          <i class={`dot ${tone}`} />
          {heading}
        </h1>
        <div class="actions">
          <Button onClick={refresh}>Refresh</Button>
        </div>
      </div>
      {columns.map(({ env, value, error }) =>
        error === undefined ? value && <Ignored key={env} env={env} /> : <Pending key={env} of={{ error }} />,
      )}
      <h2 class="unseen">Status</h2>
      <div class="cards">
        {columns.map(({ env, status }) => (
          <StatusCard key={env} env={env} status={status} />
        ))}
      </div>
      <div class="halves">
        <div>
          <Panel title="Issues" count={issues.length}>
            {issues.length === 0 ? none('No entry has an issue.') : <Lines of={issues} line={issueLine} />}
          </Panel>
          <Panel title="Missing entries" count={gaps.length}>
            {gaps.length === 0 ? none('No entry is missing.') : <Lines of={gaps} line={gapLine} />}
          </Panel>
          {ENVIRONMENTS.length > 1 && <Compare rows={rows} columns={all} />}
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
                    onLearnt={onLearnt}
                  />
                ) : (
                  error !== undefined && <li key={env}>{env}: its entries could not be listed.</li>
                ),
              )}
              <li>
                Whether connections work, and whether Airflow can read them. <code>plenum test --all</code> and{' '}
                <code>plenum verify</code> check that.
              </li>
            </ul>
          </Panel>
        </div>
        <Panel title="Recent changes">
          {changes.length === 0 ? none('Nothing has been written yet.') : <Lines of={changes} line={changeLine} />}
        </Panel>
      </div>
    </div>
  )
}

interface UncheckedProps {
  readonly env: string
  readonly inventory: Inventory
  readonly items: readonly Item[]
  readonly onLearnt: () => void
}

function Unchecked({ env, inventory, items, onLearnt }: UncheckedProps) {
  const { isBusy, error, run } = useAction()
  const [leaving] = useState(() => new AbortController())
  useEffect(() => () => leaving.abort(), [])
  const denied = items.filter(({ lacks }) => lacks === 'right')
  const unconfirmed = items.filter(isUnconfirmed)
  const oldest = unconfirmed.reduce((low, { asOf = 0 }) => Math.min(low, asOf), Infinity)
  const check = () =>
    mapBounded(unconfirmed, AT_ONCE, async (item) => leaving.signal.aborted || complete(item)).finally(onLearnt)
  return (
    <>
      {unconfirmed.length > 0 && (
        <li>
          {env}: {entryCount(unconfirmed)}
          {oldest > 0
            ? `, last seen ${agoText(Date.now() - oldest)}. Later changes outside Plenum are not shown.`
            : '.'}{' '}
          <Button look="link" isBusy={isBusy} onClick={() => run(check)}>
            {isBusy ? 'Checking…' : `Check ${env} now`}
          </Button>
          <Trouble error={error} />
        </li>
      )}
      {denied.length > 0 && (
        <li>
          {env}: {entryCount(denied)} that you may not see.
        </li>
      )}
      {!inventory.isWhole && <li>{env}: undeclared entries in folders that could not be listed.</li>}
    </>
  )
}
