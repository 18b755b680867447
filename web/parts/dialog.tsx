/** Overlays: a modal dialog and a menu. Both return the focus to the element that opened them. */
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { confirmDiscard, LEAVE } from '../address.ts'
import type { WithChildren } from './controls.tsx'
import { useWindowEvent } from './hooks.ts'

const TEXT_FIELD = 'textarea, input:not([type=checkbox], [type=radio])'

/**
 * A modal dialog. Esc closes the dialog only if `onClose` is set. Once the user has typed into the dialog, pressing Esc
 * or navigating away requires confirmation.
 */
export function Dialog({
  title,
  onClose,
  children,
}: WithChildren & { title: string; onClose?: (() => void) | undefined }) {
  const id = useId()
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    return () => element?.close()
  }, [])
  const edited = useRef(new Set<HTMLInputElement>())
  const isDirty = () => [...edited.current].some((field) => field.isConnected && field.value !== '')
  useWindowEvent('beforeunload', (event) => isDirty() && event.preventDefault())
  useWindowEvent(LEAVE.dialog, (event) => isDirty() && event.preventDefault())
  const dismiss = () => onClose !== undefined && (!isDirty() || confirmDiscard()) && onClose()
  return (
    <dialog
      ref={dialog}
      aria-labelledby={id}
      onInput={({ target }) => {
        const field = target as HTMLInputElement
        if (field.matches(TEXT_FIELD)) edited.current.add(field)
      }}
      onCancel={(event) => {
        if (!event.cancelable || event.target !== event.currentTarget) return
        event.preventDefault()
        dismiss()
      }}
      // Browsers close the dialog on a repeated Esc even if the event is cancelled, so reopen it.
      onClose={({ currentTarget }) => {
        if (!currentTarget.isConnected) return
        currentTarget.showModal()
        dismiss()
      }}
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
