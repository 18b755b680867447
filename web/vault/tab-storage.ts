/**
 * Safe access to `sessionStorage`, which is per tab and survives a reload. The browser may block it, and its content
 * may be corrupt.
 */
import { parseRecord } from '../../src/base/json/index.ts'

type Key = 'plenum-sessions' | 'plenum-sign-on' | 'plenum-invite'

/** Returns the stored record, or an empty object if it is missing or invalid. */
export function readStored(key: Key): Readonly<Record<string, unknown>> {
  return parseRecord(unlessBlocked(() => sessionStorage.getItem(key)) ?? '') ?? {}
}

/** Stores `value`, or removes the record if `value` is omitted. Returns false if the browser blocks the write. */
export function store(key: Key, value?: object): boolean {
  const isStored = unlessBlocked(() => {
    // Remove the previous record first. Otherwise, if the write failed, the previous record would be restored after a
    // reload.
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
