/**
 * Limits how much garbage V8 lets pile up in a process that runs for weeks beside others. Without these flags it is
 * several times the memory in use, which is only right for a command that soon ends.
 *
 * V8 reads the flags whenever it decides how far to let the heap grow, and ignores a flag that it does not know. What
 * they save and cost is measured in docs/decisions/0010-small-heaps.md.
 */
import { setFlagsFromString } from 'node:v8'

/** For work that runs every few seconds and that nobody waits for: allows hardly any garbage. */
export function keepHeapSmall(): void {
  setFlagsFromString('--heap-growing-percent=20')
  setFlagsFromString('--semi-space-growth-factor=1')
}

/** For a server: allows less garbage than there is memory in use. */
export function keepHeapModest(): void {
  setFlagsFromString('--heap-growing-percent=70')
}

/** For an import, which holds all objects in several forms at once. At 20,000 this saves 230 MB and costs no time. */
export function keepHeapTight(): void {
  setFlagsFromString('--heap-growing-percent=30')
}
