/**
 * Keyboard shortcuts. An element registers a shortcut with `aria-keyshortcuts`. The arrow keys move between elements
 * that have `data-row`.
 */
import { useState } from 'preact/hooks'
import { Button } from './controls.tsx'
import { Dialog } from './dialog.tsx'
import { useWindowEvent } from './hooks.ts'

const KEYS = {
  '/': 'Search',
  '↑ ↓': 'Move between rows',
  Enter: 'Open the row',
  n: 'New entry',
  l: 'Look up an ID',
  e: 'Edit the first field',
  s: 'Show or hide a connection’s settings',
  v: 'Reveal or hide the first secret field',
  'Ctrl+Enter': 'Review changes',
  'Shift+Enter': 'Insert a line break in a value',
  Esc: 'Close a dialog, or leave a field',
  '?': 'Show this list',
}

const FIELD = 'input:not([type=checkbox]), textarea, select'

function shortcutTarget({ key, ctrlKey, metaKey, altKey }: KeyboardEvent, from: HTMLElement): HTMLElement | undefined {
  const all = (selector: string) =>
    [...document.querySelectorAll<HTMLElement>(selector)].filter((one) => one.offsetParent !== null)
  if (ctrlKey || metaKey || altKey)
    return key === 'Enter' && !from.matches('a') ? all('[aria-keyshortcuts="Control+Enter"]')[0] : undefined
  if (from.matches(FIELD) && !(from.matches('.search') && key === 'ArrowDown')) return undefined
  if (key !== 'ArrowDown' && key !== 'ArrowUp') return all(`[aria-keyshortcuts="${CSS.escape(key)}"]`)[0]
  const rows = all('[data-row]')
  return rows[
    rows.indexOf(from.closest('[role=row]')?.querySelector('[data-row]') ?? from) + (key === 'ArrowDown' ? 1 : -1)
  ]
}

export function Keys() {
  const [isOpen, setOpen] = useState(false)
  useWindowEvent('keydown', (event) => {
    const from = event.target
    if (!(event instanceof KeyboardEvent && from instanceof HTMLElement) || document.querySelector('dialog[open]'))
      return
    if (event.key === 'Escape' && from.matches(FIELD)) from.blur()
    const element = shortcutTarget(event, from)
    if (element === undefined) return
    event.preventDefault()
    if (event.key !== 'Enter') element.focus()
    if (!element.matches('[data-row]')) element.click()
  })
  return (
    <>
      <Button look="link" shortcut="?" onClick={() => setOpen(true)}>
        Shortcuts
      </Button>
      {isOpen && (
        <Dialog title="Shortcuts" onClose={() => setOpen(false)}>
          <table>
            <tbody>
              {Object.entries(KEYS).map(([key, text]) => (
                <tr key={key}>
                  <th scope="row">
                    <kbd>{key}</kbd>
                  </th>
                  <td>{text}</td>
                </tr>
              ))}
            </tbody>
          </table>
          <div class="actions">
            <Button onClick={() => setOpen(false)}>Close</Button>
          </div>
        </Dialog>
      )}
    </>
  )
}
