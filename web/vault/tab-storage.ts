/** `sessionStorage`, which survives a reload and belongs to one tab. The browser may block it, and its content may be damaged. */
import { parseRecord } from '../../src/base/json/record.ts'

type Key = 'plenum-sessions' | 'plenum-sign-on' | 'plenum-outdated'

/** Empty if nothing usable is stored. */
export function readStored(key: Key): Readonly<Record<string, unknown>> {
  return parseRecord(unlessBlocked(() => sessionStorage.getItem(key)) ?? '') ?? {}
}

/** Removes the record without `value`. False if the browser refuses. */
export function store(key: Key, value?: object): boolean {
  const isStored = unlessBlocked(() => {
    // If the write fails, the previous record must not come back after a reload.
    sessionStorage.removeItem(key)
    if (value !== undefined) sessionStorage.setItem(key, JSON.stringify(value))
    return true
  })
  return isStored === true
}

function unlessBlocked<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch (error) {
    if (error instanceof DOMException) return undefined
    throw error
  }
}
