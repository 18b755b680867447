/**
 * Delays the optimisation of undici's HTTP parser, which is WebAssembly. By default, V8 starts to optimise it after a
 * few responses, and Node waits for that before it exits. The wait is longer than the rest of a short command.
 *
 * V8 reads the flag when undici creates the parser, on the first connection. The flag is then reset, because other
 * WebAssembly should be optimised early, and because Node's own modules load slowly while a flag is changed.
 */
import { subscribe } from 'node:diagnostics_channel'
import { setFlagsFromString } from 'node:v8'

const DEFAULT_BUDGET = 13_000_000
const LARGE_BUDGET = 2_000_000_000

export function delayParserOptimisation(): void {
  let hasParser = false
  const setBudget = (budget: number): void => {
    if (!hasParser) setFlagsFromString(`--wasm-tiering-budget=${budget}`)
  }
  subscribe('undici:client:beforeConnect', () => setBudget(LARGE_BUDGET))
  subscribe('undici:client:connectError', () => setBudget(DEFAULT_BUDGET))
  subscribe('undici:client:connected', () => {
    setBudget(DEFAULT_BUDGET)
    hasParser = true
  })
}
