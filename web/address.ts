/**
 * URLs and navigation. The URL stores the UI's state (screen, environment and filters) and never contains a secret
 * value.
 */
import type { EntryName } from '../src/features/ui/routes/action.ts'

type Query = Readonly<Record<string, string | undefined>>

export const FOLDERS = { connection: 'connections', variable: 'variables', secret: 'projects' } as const

/** The single-use tokens from a link's fragment. They are removed from the URL before the first request. */
const fragment = new URLSearchParams(location.hash.slice(1))
if (/^#(?:wrap|id_token)/.test(location.hash)) history.replaceState(history.state, '', here())

/**
 * Returns the wrapping token for `env` from the link that opened this page. Each token is returned only once, and later
 * calls return null. `env` defaults to the environment in the URL.
 */
export function takeWrapped(env?: string): string | null {
  const name = env === undefined ? 'wrap' : `wrap.${env}`
  const taken = fragment.get(name)
  fragment.delete(name)
  return taken
}

/** The name of the user that an invite link is for. */
export const invitedUser = (): string | null => fragment.get('user')

/** The ID token from an identity provider that sends no code, or an empty string. */
export function idToken(): string {
  return fragment.get('id_token') ?? ''
}

export function here(): string {
  return location.pathname + location.search
}

export function addressOf(path: string, query: Query = {}): string {
  const search = new URLSearchParams(
    Object.entries(query).flatMap(([key, value]) => (value ? [[key, value]] : [])),
  ).toString()
  return `/ui/${path.split('/').map(encodeURIComponent).join('/')}${search && `?${search}`}`
}

/**
 * Returns the URL of an entry. It includes the project, because with `teams: apart` several teams may have an entry
 * with the same id.
 */
export function entryAddress(env: string, { kind, id, project }: EntryName): string {
  return addressOf(`${env}/${FOLDERS[kind]}/${id}`, {
    project: kind === 'secret' ? undefined : project,
  })
}

export function parameter(name: string): string {
  return new URLSearchParams(location.search).get(name) ?? ''
}

export function setParameter(name: string, value: string): void {
  const url = new URL(location.href)
  if (value === '') url.searchParams.delete(name)
  else url.searchParams.set(name, value)
  replace(url.href)
}

/**
 * The current position in the browser history, also stored in `history.state`. If the user presses Back or Forward and
 * then decides to keep unsaved changes, the UI returns to this position.
 */
let position: number = history.state ?? 0
history.replaceState(position, '')

export function replace(address: string): void {
  history.replaceState(position, '', address)
  dispatchEvent(new Event('popstate'))
}

/**
 * Events that fire before the user leaves a screen or dialog. A form with unsaved changes cancels the event. See
 * `useUnsaved`.
 */
export const LEAVE = { screen: 'leave', dialog: 'leave-dialog' } as const

export function confirmDiscard(): boolean {
  return confirm('Discard your unsaved changes?')
}

/** Returns whether navigation may proceed. Prompts the user only once, even if several forms have unsaved changes. */
export function mayLeave(events: readonly string[] = Object.values(LEAVE)): boolean {
  return events.every((type) => dispatchEvent(new Event(type, { cancelable: true }))) || confirmDiscard()
}

/**
 * Navigates programmatically, for example after a dialog is submitted. That dialog may still be open, so dialogs are
 * not checked for unsaved changes.
 */
export function go(address: string): void {
  if (mayLeave([LEAVE.screen])) push(address)
}

/** Navigates when the user clicks a link, after confirming that any unsaved changes may be discarded. */
export function follow(address: string): void {
  if (mayLeave()) push(address)
}

function push(address: string): void {
  position += 1
  history.pushState(position, '', address)
  scrollTo(0, 0)
  dispatchEvent(new Event('popstate'))
}

// Back and Forward cannot be cancelled. This listener runs first, so it can undo the navigation before any screen sees
// it.
addEventListener('popstate', (event) => {
  if (!event.isTrusted) return
  // Typing a fragment into the address bar creates a history entry that has no position in its `state` yet.
  if (typeof event.state !== 'number') return history.replaceState((position += 1), '')
  if (event.state === position) return
  if (mayLeave()) position = event.state
  else {
    event.stopImmediatePropagation()
    history.go(position - event.state)
  }
})

/**
 * Returns the URL to open after sign-in. It is always inside the web UI, so a crafted link cannot redirect elsewhere.
 */
export function destination(to: string): string {
  return to.startsWith('/ui/') && !to.startsWith('/ui/sign-in') ? to : '/ui/'
}
