/** `/ui/`: opens the overview if something needs attention, and the list otherwise. It shows nothing until it knows. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { replace } from '../address.ts'
import { useWindowEvent } from '../parts/hooks.ts'
import { Pending } from '../parts/notices.tsx'
import { preloadInventory } from '../vault/inventory.ts'
import { isLocal } from '../vault/local.ts'
import { isRefusal } from '../vault/request.ts'
import { signedIn } from '../vault/session.ts'
import { checkStatus, hasProblems, readPublishedStatus } from '../vault/status.ts'
import { rowsOf } from './entries-rows.ts'
import { findGaps, findIssues, troubledBy } from './overview-findings.ts'

/** How long the list waits for the other checks, once it has an environment to show. */
const GRACE_MS = 600
/** The live status costs a request for each entry, which would slow down the list of a larger hub. */
const MAX_LIVE_ENTRIES = 500

export function Home() {
  useLayoutEffect(() => {
    let isOpen = true
    const stop = new AbortController()
    const open = (address: string) => {
      // The overview runs its own checks.
      if (address === '/ui/overview') stop.abort()
      if (isOpen) replace(address)
      isOpen = false
    }
    // Links from before the overview, such as `/ui/?find=…`.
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
    if (troubledBy(findIssues(rows), findGaps(rows, columns)).size > 0) return true
    const isLive = isLocal && rows.length <= MAX_LIVE_ENTRIES
    return hasProblems(await (isLive ? checkStatus(env, 'live', signal) : readPublishedStatus(env)))
  } catch (error) {
    // The overview makes the same requests, and shows their failure. A missing role is no fault of the hub.
    return !isRefusal(error, 'denied', 'ended')
  }
}

/** Has a dot if a check found something after the list had opened, until the overview is visited. */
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
