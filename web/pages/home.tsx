/**
 * The `/ui/` route: redirects to the overview if something needs attention, and to the entry list otherwise. Shows no
 * content until it has decided.
 */
import { useLayoutEffect, useState } from 'preact/hooks'
import { replace } from '../address.ts'
import { useWindowEvent } from '../parts/hooks.ts'
import { Pending } from '../parts/notices.tsx'
import { preloadInventory } from '../vault/inventory.ts'
import { isLocal } from '../vault/local.ts'
import { isRequestFailure } from '../vault/request.ts'
import { signedIn } from '../vault/session.ts'
import { checkStatus, hasProblems, readPublishedStatus } from '../vault/status.ts'
import { rowsOf } from './entries-rows.ts'
import { findGaps, findIssues, environmentsWithProblems } from './overview-findings.ts'

/** How long to wait for the remaining checks after the first environment has loaded, before opening the entry list. */
const GRACE_MS = 600
/**
 * The maximum number of entries for which the home screen runs a live status check. The check sends one request per
 * entry, so on a larger hub it would slow down the entry list.
 */
const MAX_LIVE_ENTRIES = 500

export function Home() {
  useLayoutEffect(() => {
    let isOpen = true
    const stop = new AbortController()
    const open = (address: string) => {
      // Cancel the pending checks when the overview opens, because it runs them again.
      if (address === '/ui/overview') stop.abort()
      if (isOpen) replace(address)
      isOpen = false
    }
    // Support links from releases that had no overview, such as `/ui/?find=…`.
    if (location.search !== '') queueMicrotask(() => open(`/ui/entries${location.search}`))
    else {
      const onLoaded = () => void setTimeout(() => open('/ui/entries'), GRACE_MS)
      const checks = signedIn().map(async (env) => {
        if (!(await needsAttention(env, onLoaded, stop.signal)) || stop.signal.aborted) return
        if (isOpen) open('/ui/overview')
        else dispatchEvent(new Event('attention'))
      })
      void Promise.all(checks).then(() => open('/ui/entries'))
    }
    return () => {
      isOpen = false
    }
  }, [])
  return <Pending of={{}} />
}

async function needsAttention(env: string, onLoaded: () => void, signal: AbortSignal): Promise<boolean> {
  try {
    const value = await preloadInventory(env)
    onLoaded()
    const columns = [{ env, value }]
    const rows = rowsOf(columns)
    if (environmentsWithProblems(findIssues(rows), findGaps(rows, columns)).size > 0) return true
    const isLive = isLocal && rows.length <= MAX_LIVE_ENTRIES
    return hasProblems(await (isLive ? checkStatus(env, 'live', signal) : readPublishedStatus(env)))
  } catch (error) {
    // Treat the error as a problem, so that the overview opens. The overview repeats these requests and shows the
    // error. A missing role or an expired session does not count, because neither is a problem with the hub.
    return !isRequestFailure(error, 'denied', 'ended')
  }
}

/**
 * The header link to the overview. If a check finds a problem after the entry list has opened, the link shows a dot
 * until the overview is visited.
 */
export function OverviewLink({ isCurrent }: { isCurrent: boolean }) {
  const [hasNews, setNews] = useState(false)
  useWindowEvent('attention', () => setNews(!isCurrent))
  useLayoutEffect(() => (isCurrent ? setNews(false) : undefined), [isCurrent])
  return (
    <a href="/ui/overview" aria-current={isCurrent}>
      Overview
      {hasNews && <i class="dot warn" role="img" aria-label="needs attention" />}
    </a>
  )
}
