/** Preserves the entry list's filters, scroll position and focused row while the user views an entry. */
import { useLayoutEffect } from 'preact/hooks'

let left: { readonly path: string; readonly search: string; readonly top: number; readonly link: string } | undefined

export function rememberPosition({ target, ctrlKey, metaKey, shiftKey }: MouseEvent): void {
  const link = target instanceof Element ? target.closest('a') : null
  // With a modifier key the link opens in another tab or window, so there is no position to restore.
  if (link && !ctrlKey && !metaKey && !shiftKey)
    left = { path: link.pathname, search: location.search, top: scrollY, link: link.href }
}

// Restore the list's position when the user returns from an entry, either with Back or through a plain link to the
// list. Navigating to any other screen discards the saved position.
addEventListener('popstate', () => {
  if (left === undefined || location.pathname === left.path) return
  if (location.pathname === '/ui/entries' && location.search === '')
    history.replaceState(history.state, '', `/ui/entries${left.search}`)
  if (location.pathname !== '/ui/entries' || location.search !== left.search) left = undefined
})

export function useRestoredPosition(redraw: () => void): void {
  useLayoutEffect(() => {
    if (left === undefined) return
    const { top, link } = left
    left = undefined
    scrollTo(0, top)
    redraw()
    // Wait until the rows at this position are rendered and `Page` has focused the main element.
    const timer = setTimeout(() => {
      const links = [...document.querySelectorAll<HTMLAnchorElement>('.entries a')]
      const row = links.find(({ href }) => href === link)?.closest('[role=row]')
      if (document.activeElement?.matches('main')) row?.querySelector('a')?.focus({ preventScroll: true })
    })
    return () => clearTimeout(timer)
  }, [])
}
