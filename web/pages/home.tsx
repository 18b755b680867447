/**
 * The `/ui/` route. Runs health checks and shows nothing in the meantime. Then redirects to the overview if something
 * needs attention, or to the entry list otherwise.
 */
import { useLayoutEffect, useState } from 'preact/hooks'
import { replace } from '../address.ts'
import { useWindowEvent } from '../parts/hooks.ts'
import { Pending } from '../parts/notices.tsx'
import { ask } from '../vault/api.ts'
import { preloadInventory } from '../vault/listing.ts'
import { isRequestFailure } from '../vault/request.ts'
import { signedIn } from '../vault/session.ts'
import { issuesOf, rowsOf } from './entries-rows.ts'
import { hasProblems } from './overview-health.ts'

/**
 * Once the first environment has loaded, the remaining checks get this long to finish. After that, the entry list opens
 * anyway.
 */
const GRACE_MS = 600
/**
 * The home screen skips the status check if the hub has more entries than this. The check sends one request per
 * entry, which would slow down loading the entry list.
 */
const MAX_LIVE_ENTRIES = 500

export function Home() {
  useLayoutEffect(() => {
    let isOpen = true
    const stop = new AbortController()
    const open = (address: string) => {
      // The overview runs the same checks itself, so cancel the pending ones when it opens.
      if (address === '/ui/overview') stop.abort()
      if (isOpen) replace(address)
      isOpen = false
    }
    const onLoaded = () => void setTimeout(() => open('/ui/entries'), GRACE_MS)
    const checks = signedIn().map(async (env) => {
      if (!(await needsAttention(env, onLoaded, stop.signal)) || stop.signal.aborted) return
      if (isOpen) open('/ui/overview')
      else dispatchEvent(new Event('attention'))
    })
    void Promise.all(checks).then(() => open('/ui/entries'))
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
    if (rowsOf([{ env, value }]).some((row) => issuesOf(row).length > 0)) return true
    if (value.entries.length > MAX_LIVE_ENTRIES) return false
    return hasProblems(await ask(env, 'status', { readsValues: false }, signal))
  } catch (error) {
    // Return true to send the user to the overview, which repeats the requests and shows the error. Return false for
    // denied requests and expired sessions, because they are not problems with the hub.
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
