/** The entry point of the web UI: renders the header and the screen for the current URL. */
import { render } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { unquote } from '../src/airflow/python-url.ts'
import { FOLDERS, addressOf, follow, here, mayLeave, parameter, replace } from './address.ts'
import { KINDS } from './model/entry.ts'
import { Access } from './pages/access.tsx'
import { Entries } from './pages/entries.tsx'
import { EntryPage } from './pages/entry.tsx'
import { Expiry } from './pages/expiry.tsx'
import { Home, OverviewLink } from './pages/home.tsx'
import { LookupPage } from './pages/lookup.tsx'
import { Overview } from './pages/overview.tsx'
import { People } from './pages/people.tsx'
import { SignIn, isSsoTab } from './pages/sign-in.tsx'
import { Welcome } from './pages/welcome.tsx'
import { Button } from './parts/controls.tsx'
import { useAction, useRedraw, useWindowEvent } from './parts/hooks.ts'
import { Keys } from './parts/keys.tsx'
import { ErrorNotice } from './parts/notices.tsx'
import { awaitPublishing } from './vault/publishing.ts'
import { defaultEnvironment, renewSessions, resumeSessions, sessions, signOut } from './vault/session.ts'
import { ENVIRONMENTS, site } from './vault/site.ts'

function screenOf(env: string, [first = '', screen, ...rest]: readonly string[]) {
  if (first === 'sign-in' && screen === undefined) return <SignIn />
  if (first === env && screen === 'oidc') return <SignIn returnsTo={env} />
  if (first === env && screen === 'welcome') return <Welcome env={env} />
  if (!sessions.has(env)) return <ToSignIn env={env} />
  if (first === '') return <Home />
  if (first === 'overview' && screen === undefined) return <Overview />
  if (first === 'entries' && screen === undefined) return <Entries />
  if (first === env) {
    const kind = KINDS.find((one) => FOLDERS[one] === screen)
    if (kind) return <EntryPage env={env} kind={kind} id={rest.join('/')} project={parameter('project')} />
    if (screen === 'look-up')
      return (
        <LookupPage env={env} kind={rest[0] === 'variable' ? 'variable' : 'connection'} id={rest.slice(1).join('/')} />
      )
    if (screen === 'access') return <Access env={env} />
    if (screen === 'people') return <People env={env} />
  }
  return (
    <div class="empty">
      <h1>Page not found</h1>
      <a href="/ui/entries">Go to entries</a>
    </div>
  )
}

function ToSignIn({ env }: { env: string }) {
  useLayoutEffect(() => queueMicrotask(() => replace(addressOf('sign-in', { env, to: here() }))), [])
  return null
}

function Page() {
  const [, redraw] = useRedraw()
  useWindowEvent('popstate', redraw)
  useWindowEvent('session', redraw)
  const leaving = useAction()
  const parts = location.pathname.split('/').slice(2).map(unquote)
  const env = ENVIRONMENTS.find((one) => one === parts[0]) ?? defaultEnvironment()
  const tab = parts[1] === 'look-up' || parts[1] === 'access' || parts[1] === 'people' ? parts[1] : ''
  const isOverview = location.pathname === '/ui/overview'
  const place = tab === 'look-up' ? tab : location.pathname
  const main = useRef<HTMLElement>(null)
  const wasHome = useRef(false)
  useLayoutEffect(() => {
    // The home screen redirects after a delay. By then the user may already be tabbing through the header. If so, leave
    // the focus where it is.
    const keepsFocus = wasHome.current && document.activeElement?.matches('header :not([aria-current=true])')
    wasHome.current = parts[0] === ''
    if (keepsFocus) return
    const target = main.current?.querySelector<HTMLElement>('form.first input:not([readonly])') ?? main.current
    target?.focus({ preventScroll: true })
  }, [place])
  return (
    <>
      <header>
        <span class="brand">
          <b>Plenum</b> {site.hub}
        </span>
        {sessions.size > 0 && (
          <>
            <nav>
              <OverviewLink isCurrent={isOverview} />
              <a href="/ui/entries" aria-current={tab === '' && !isOverview && parts[0] !== ''}>
                Entries
              </a>
              <a href={addressOf(`${env}/look-up`)} aria-current={tab === 'look-up'} aria-keyshortcuts="l">
                Lookup
              </a>
              <a href={addressOf(`${env}/access`)} aria-current={tab === 'access'}>
                Access
              </a>
              <a href={addressOf(`${env}/people`)} aria-current={tab === 'people'}>
                People
              </a>
            </nav>
            <span class="who">{sessions.get(env)?.name}</span>
            <Keys />
            <Button look="link" onClick={() => mayLeave() && leaving.run(signOut)}>
              Sign out
            </Button>
          </>
        )}
      </header>
      <main key={place} ref={main} tabIndex={-1}>
        {!sessions.has(env) && <ErrorNotice error={leaving.error} />}
        {!isSsoTab() && <Expiry current={env} onSignOut={(names) => leaving.run(() => signOut(names))} />}
        {screenOf(env, parts)}
      </main>
    </>
  )
}

addEventListener('click', (event) => {
  const link = event.target instanceof Element ? event.target.closest('a') : null
  if (link === null || link.target !== '' || event.ctrlKey || event.metaKey || event.shiftKey) return
  event.preventDefault()
  follow(link.href)
})
// A one-time link pasted into this tab may differ from the current URL only in its fragment. The browser does not
// reload the page for such a change, so reload it here.
addEventListener('hashchange', () => location.reload())
// A page restored from the back/forward cache may have missed a sign-out, so reload it.
addEventListener('pageshow', ({ persisted }) => persisted && location.reload())
for (const use of ['keydown', 'pointerdown']) addEventListener(use, () => void renewSessions())

await resumeSessions()
render(<Page />, document.body)
void awaitPublishing()
