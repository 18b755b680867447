/**
 * Limits how much garbage V8 accumulates. By default, garbage can grow to several times the live memory. That is fine
 * for a short command, but wasteful in a process that runs for weeks on a shared machine.
 *
 * The V8 flags can be set after startup, because V8 rereads them each time it grows the heap. V8 ignores unknown flags.
 * For measurements, see docs/decisions/0010-small-heaps.md.
 */
import { setFlagsFromString } from 'node:v8'

/** Makes V8 collect garbage aggressively, for a command that reads large audit logs. */
export function keepHeapSmall(): void {
  setFlagsFromString('--heap-growing-percent=20')
  setFlagsFromString('--semi-space-growth-factor=1')
}

/** Limits uncollected garbage to 70% of the live heap. Intended for servers. */
export function keepHeapModest(): void {
  setFlagsFromString('--heap-growing-percent=70')
}

/**
 * Limits heap growth for an import, which holds all entries in memory in several forms at once. With 20,000 entries
 * this saves 230 MB and costs no time.
 */
export function keepHeapTight(): void {
  setFlagsFromString('--heap-growing-percent=30')
}
