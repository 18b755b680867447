/**
 * Reveals and copies values. A value is read only when the user requests it. At most one secret stays in memory, and it
 * is discarded after one minute.
 */
import { useLayoutEffect, useState } from 'preact/hooks'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { MINUTE } from '../format.ts'
import { entryName } from '../model/entry.ts'
import { ask } from '../vault/api.ts'
import { Button } from './controls.tsx'
import { useAction, useNow, useWindowEvent } from './hooks.ts'
import { ErrorNotice, Notice } from './notices.tsx'

export interface Revealed {
  readonly name: string
  /** The stored value. Undefined when the user is only unmasking their own input. */
  readonly value: string | undefined
  readonly until: number
}

export function useValues(env: string, entry: EntryView) {
  const [shown, setShown] = useState<{ of: EntryView; settings: Readonly<Record<string, string>> }>()
  const [secret, setSecret] = useState<Revealed & { of: EntryView }>()
  const hide = () => setSecret(undefined)
  useWindowEvent('pagehide', hide)
  useLayoutEffect(hide, [entry])
  useLayoutEffect(() => {
    // Check the current time instead of setting a timeout, because timers pause while the machine sleeps.
    const timer = secret && setInterval(() => Date.now() >= secret.until && hide(), 250)
    return () => clearInterval(timer)
  }, [secret])
  const unmask = (name: string, value?: string) => setSecret({ of: entry, name, value, until: Date.now() + MINUTE })
  return {
    settings: shown?.of === entry ? shown.settings : undefined,
    revealed: secret?.of === entry ? secret : undefined,
    showSettings: async () => setShown({ of: entry, settings: await ask(env, 'settings', entryName(entry)) }),
    hideSettings: () => setShown(undefined),
    reveal: async (field: string) =>
      unmask(field, await ask(env, 'reveal', { entry: entryName(entry), what: { field } })),
    unmask,
    hide,
  }
}

export function Countdown({ until }: { until: number }) {
  return (
    <span role="timer" aria-live="off">
      {Math.max(0, Math.ceil((until - useNow(1000)) / 1000))} s
    </span>
  )
}

export function Copied({ what, onCleared }: { what: string; onCleared: () => void }) {
  const { run, error } = useAction()
  return (
    <>
      <Notice>
        <span>Copied {what}.</span>
        <Button look="link" onClick={() => run(() => navigator.clipboard.writeText('').then(onCleared))}>
          Clear clipboard
        </Button>
      </Notice>
      <ErrorNotice error={error} />
    </>
  )
}
