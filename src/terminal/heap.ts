/**
 * Limits how much garbage V8 accumulates in a process that runs for weeks on a shared machine. By default, garbage can
 * grow to several times the live memory. That is acceptable for a short-lived command, but not for a long-running
 * process.
 *
 * V8 reads the flags that this module sets whenever it decides how far to grow the heap. It ignores unknown flags. The
 * savings and costs are measured in docs/decisions/0010-small-heaps.md.
 */
import { setFlagsFromString } from 'node:v8'

/**
 * Makes V8 collect garbage aggressively. Intended for background work that runs every few seconds and is not
 * latency-sensitive.
 */
export function keepHeapSmall(): void {
  setFlagsFromString('--heap-growing-percent=20')
  setFlagsFromString('--semi-space-growth-factor=1')
}

/** Limits uncollected garbage to the size of the live heap. Intended for servers. */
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
