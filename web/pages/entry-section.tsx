/** Shared components for the sections next to an entry's form. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { type WithChildren, Button } from '../parts/controls.tsx'
import { useNow } from '../parts/hooks.ts'
import { agoText, MINUTE, timeText } from '../format.ts'

const COLLAPSED_LENGTH = 5

export function Section({ title, aside, children }: WithChildren & { title: string; aside?: ComponentChildren }) {
  return (
    <section aria-label={title}>
      <div class="apart">
        <h2>{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  )
}

/** A list that shows only its first few items until it is expanded. `items` must be `li` elements. */
export function CollapsibleList({ items, isOpen = false }: { items: readonly ComponentChildren[]; isOpen?: boolean }) {
  const [showsAll, setShowsAll] = useState(isOpen)
  const isLong = items.length > COLLAPSED_LENGTH + 1
  return (
    <>
      <ul>{isLong && !showsAll ? items.slice(0, COLLAPSED_LENGTH) : items}</ul>
      {isLong && (
        <Button look="link" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Show fewer' : `Show ${items.length - COLLAPSED_LENGTH} more`}
        </Button>
      )}
    </>
  )
}

export function Ago({ at }: { at: number }) {
  return (
    <time dateTime={new Date(at).toISOString()} title={timeText(at)}>
      {agoText(useNow(MINUTE) - at)}
    </time>
  )
}
