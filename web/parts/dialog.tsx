/** What lies over the page: a modal dialog, and a menu. Both give the focus back to where they were opened. */
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import type { Around } from './controls.tsx'
import { useWindowEvent } from './hooks.ts'

/** Without `onClose`, Esc does not close it. */
export function Dialog({ title, onClose, children }: Around & { title: string; onClose?: (() => void) | undefined }) {
  const id = useId()
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    return () => element?.close()
  }, [])
  return (
    <dialog
      ref={dialog}
      aria-labelledby={id}
      onClose={({ currentTarget }) => currentTarget.isConnected && (onClose ? onClose() : currentTarget.showModal())}
    >
      <div class="stack">
        <h2 id={id}>{title}</h2>
        {children}
      </div>
    </dialog>
  )
}

export function Menu({ label, items }: { label: string; items: readonly (readonly [string, () => void])[] }) {
  const id = useId()
  const menu = useRef<HTMLDivElement>(null)
  useWindowEvent('resize', () => menu.current?.togglePopover(false))
  const place = (button: Element) => {
    const { bottom, right } = button.getBoundingClientRect()
    menu.current?.style.setProperty(
      'inset',
      `${bottom + scrollY + 4}px ${document.body.clientWidth - right}px auto auto`,
    )
  }
  return (
    <>
      <button type="button" class="opens" popovertarget={id} onClick={(event) => place(event.currentTarget)}>
        {label}
      </button>
      <div ref={menu} id={id} popover="auto">
        {items.map(([text, act]) => (
          <button type="button" key={text} data-row popovertarget={id} onClick={act}>
            {text}
          </button>
        ))}
      </div>
    </>
  )
}
