/** Values on the page and in the clipboard. They come when the person asks for them, and leave the page after a minute. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { type Fields, fieldsOf } from '../model/fields.ts'
import type { Seen } from '../vault/catalogs.ts'
import { readValues } from '../vault/kv.ts'
import { MINUTE } from '../words.ts'
import { Button } from './controls.tsx'
import { useAction, useNow, useWindowEvent } from './hooks.ts'
import { Notice, Trouble } from './notices.tsx'

export function useValues(seen: Seen) {
  const [kept, setKept] = useState<{ of: Seen; fields: Fields; until: number }>()
  const hide = () => setKept(undefined)
  useWindowEvent('pagehide', hide)
  useLayoutEffect(() => {
    // The clock decides, because a timer stands still while the machine sleeps.
    const timer = kept && setInterval(() => Date.now() >= kept.until && hide(), 250)
    return () => clearInterval(timer)
  }, [kept])
  const show = async () => {
    const fields = fieldsOf(await readValues(seen.env, seen.entry.path, seen.history?.number))
    setKept({ of: seen, fields, until: Date.now() + MINUTE })
  }
  return { shown: kept?.of === seen ? kept : undefined, show, hide }
}

export function Countdown({ until }: { until: number }) {
  return (
    <b role="timer" aria-live="off">
      {Math.max(0, Math.ceil((until - useNow(1000)) / 1000))} s
    </b>
  )
}

export function Copied({ what, onCleared }: { what: string; onCleared: () => void }) {
  const { run, error } = useAction()
  return (
    <>
      <Notice>
        <span>The clipboard holds {what}.</span>
        <Button look="link" onClick={() => run(() => navigator.clipboard.writeText('').then(onCleared))}>
          Clear the clipboard
        </Button>
      </Notice>
      <Trouble error={error} />
    </>
  )
}
