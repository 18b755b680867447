/** The address is the page's state: screen, environment, filters. It never holds a value. */
import type { Entry } from './model/entry.ts'

type Query = Readonly<Record<string, string | undefined>>

export const FOLDERS = { connection: 'connections', variable: 'variables', secret: 'projects' } as const

/** The single-use tokens of a link. They leave the address before the first request. */
const fragment = new URLSearchParams(location.hash.slice(1))
if (location.hash.startsWith('#wrap')) history.replaceState(history.state, '', here())

/** Without `env`, the token for the environment that the address names. */
export function takeWrapped(env?: string): string | null {
  const name = env === undefined ? 'wrap' : `wrap.${env}`
  const taken = fragment.get(name)
  fragment.delete(name)
  return taken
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

/** It names the project, because teams that are apart may each have an entry of the same id. */
export function entryAddress(env: string, { kind, id, catalog }: Entry): string {
  return addressOf(`${env}/${FOLDERS[kind]}/${id}`, {
    project: kind === 'secret' ? undefined : catalog?.project,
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

/** Each history entry has its position as its state, so that a refused Back or Forward can be undone. */
let position: number = history.state ?? 0
history.replaceState(position, '')

export function replace(address: string): void {
  history.replaceState(position, '', address)
  dispatchEvent(new Event('popstate'))
}

/** Events that a form cancels if it has unsaved changes. See `useUnsaved`. */
export const LEAVE = { screen: 'leave', dialog: 'leave-dialog' } as const

export function confirmDiscard(): boolean {
  return confirm('Discard your unsaved changes?')
}

/** Asks once, however many forms have unsaved changes. */
export function mayLeave(events: readonly string[] = Object.values(LEAVE)): boolean {
  return events.every((type) => dispatchEvent(new Event(type, { cancelable: true }))) || confirmDiscard()
}

/** For code. An open dialog does not object, because submitting it is what navigates. */
export function go(address: string): void {
  if (mayLeave([LEAVE.screen])) push(address)
}

/** For links. */
export function follow(address: string): void {
  if (mayLeave()) push(address)
}

function push(address: string): void {
  position += 1
  history.pushState(position, '', address)
  scrollTo(0, 0)
  dispatchEvent(new Event('popstate'))
}

// Back and Forward cannot be cancelled. This listener is the first, so it can hide the move from the screens and undo it.
addEventListener('popstate', (event) => {
  if (!event.isTrusted) return
  // An entry without a position comes from a fragment typed into the address bar.
  if (typeof event.state !== 'number') return history.replaceState((position += 1), '')
  if (event.state === position) return
  if (mayLeave()) position = event.state
  else {
    event.stopImmediatePropagation()
    history.go(position - event.state)
  }
})

/** Where a sign-in leads. A link cannot make it lead out of the page. */
export function destination(to: string): string {
  return to.startsWith('/ui/') && !to.startsWith('/ui/sign-in') ? to : '/ui/'
}
