/** Hooks shared by all screens, for loading data, running actions, listening to events and reading the current time. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { isPassing, isRequestFailure } from '../vault/request.ts'

export const RETRY_DELAY_MS = 10_000

export function useRedraw(): [count: number, redraw: () => void] {
  const [count, setCount] = useState(0)
  return [count, () => setCount((before) => before + 1)]
}

export function useWindowEvent(type: string, handle: (event: Event) => void): void {
  const latest = useRef(handle)
  latest.current = handle
  useLayoutEffect(() => {
    const listener = (event: Event) => latest.current(event)
    addEventListener(type, listener)
    return () => removeEventListener(type, listener)
  }, [type])
}

export function useNow(every: number): number {
  const [, redraw] = useRedraw()
  useEffect(() => {
    const timer = setInterval(redraw, every)
    return () => clearInterval(timer)
  }, [every])
  return Date.now()
}

export interface Loaded<Value> {
  readonly value?: Value
  readonly error?: unknown
}

/**
 * Loads a value, and reloads it when `inputs` change or the user signs in again. While Vault is unavailable, the hook
 * retries periodically. The previous value stays available during a reload.
 */
export function useLoad<Value>(
  load: () => Promise<Value>,
  inputs: readonly unknown[] = [],
): Loaded<Value> & { reload: () => void } {
  const [state, setState] = useState<Loaded<Value>>({})
  const [round, reload] = useRedraw()
  useWindowEvent('session', () => isRequestFailure(state.error, 'ended') && reload())
  useLayoutEffect(() => {
    let isWanted = true
    load().then(
      (value) => isWanted && setState({ value }),
      (error: unknown) => {
        if (isWanted) setState((before) => ({ ...before, error }))
        if (isPassing(error)) setTimeout(() => isWanted && reload(), RETRY_DELAY_MS)
      },
    )
    return () => {
      isWanted = false
    }
  }, [round, ...inputs])
  return { ...state, reload }
}

/**
 * Runs the action behind a button, and prevents overlapping runs. Exposes whether the action is running and any error.
 */
export function useAction() {
  const [state, setState] = useState<{ isBusy: boolean; error?: unknown }>({ isBusy: false })
  const run = (work: () => Promise<unknown>): void => {
    if (state.isBusy) return
    setState({ isBusy: true })
    work().then(
      () => setState({ isBusy: false }),
      (error: unknown) => setState({ isBusy: false, error }),
    )
  }
  return { ...state, run }
}

export function useTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · Plenum`
  }, [title])
}
