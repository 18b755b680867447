/**
 * Reveals and copies values. A value is read only when the user requests it. At most one secret stays in memory, and it
 * is discarded after one minute.
 */
import { useLayoutEffect, useState } from 'preact/hooks'
import type { Json } from '../../src/base/sensitive/index.ts'
import { fieldsOf } from '../model/fields.ts'
import { type Reading, readingOf } from '../model/values.ts'
import type { EntrySnapshot } from '../vault/catalogs.ts'
import { readValues } from '../vault/kv.ts'
import { MINUTE } from '../format.ts'
import { Button } from './controls.tsx'
import { useAction, useNow, useWindowEvent } from './hooks.ts'
import { Notice, ErrorNotice } from './notices.tsx'

export interface Revealed {
  readonly name: string
  /** The stored value. Undefined when the user is only unmasking their own input. */
  readonly value: Json | undefined
  readonly until: number
}

export function useValues(seen: EntrySnapshot) {
  const [last, setLast] = useState<{ of: EntrySnapshot; reading: Reading }>()
  const [settingsOf, setSettingsOf] = useState<EntrySnapshot>()
  const [secret, setSecret] = useState<Revealed & { of: EntrySnapshot }>()
  const hide = () => setSecret(undefined)
  useWindowEvent('pagehide', hide)
  useLayoutEffect(hide, [seen])
  useLayoutEffect(() => {
    // Check the current time instead of setting a timeout, because timers pause while the machine sleeps.
    const timer = secret && setInterval(() => Date.now() >= secret.until && hide(), 250)
    return () => clearInterval(timer)
  }, [secret])
  // Vault returns all fields at once, so discard every secret except the requested one.
  const read = async (name = '') => {
    const data = await readValues(seen.env, seen.entry.path, seen.history?.number)
    setLast({ of: seen, reading: readingOf(seen.entry, data) })
    return fieldsOf(data).get(name)
  }
  const unmask = (name: string, value?: Json) => setSecret({ of: seen, name, value, until: Date.now() + MINUTE })
  const reading = last?.of === seen ? last.reading : undefined
  return {
    reading,
    settings: settingsOf === seen ? reading?.settings : undefined,
    revealed: secret?.of === seen ? secret : undefined,
    showSettings: () => read().then(() => setSettingsOf(seen)),
    hideSettings: () => setSettingsOf(undefined),
    reveal: (name: string) => read(name).then((value) => unmask(name, value)),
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
