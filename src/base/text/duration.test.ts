import { expect, it } from 'vitest'
import { readVaultEnvironment } from '../../vault/environment.ts'
import { durationMs, parseDurationSeconds } from './duration.ts'

const clientTimeout = (text) => readVaultEnvironment({ VAULT_CLIENT_TIMEOUT: text }).timeoutMs

it.each([
  ['0s', 0],
  ['500ms', 500],
  ['2m', 120_000],
  ['1h30m', 5_400_000],
  ['1.5h', 5_400_000],
  ['90d', 7_776_000_000],
])('%s means the same everywhere', (text, ms) => {
  expect([durationMs(text), clientTimeout(text), parseDurationSeconds(text)]).toEqual([ms, ms, ms / 1000])
})

it.each(['1w', '-1h', '1h30', '1h 30m', '1H', 'h', '1e3s'])('%s is rejected everywhere', (text) => {
  expect([durationMs(text), parseDurationSeconds(text)]).toEqual([undefined, undefined])
  expect(() => clientTimeout(text)).toThrow('invalid VAULT_CLIENT_TIMEOUT')
})

it('treats a bare number as seconds only where Vault does', () => {
  expect([durationMs('90'), clientTimeout('90'), parseDurationSeconds('90')]).toEqual([undefined, 90_000, 90])
})

it('rounds to whole milliseconds, except for the server', () => {
  expect([durationMs('1.1h'), durationMs('1500us'), parseDurationSeconds('1500us')]).toEqual([3_960_000, 2, 0.0015])
})

it("applies Vault's limits only to the server", () => {
  expect(parseDurationSeconds('9223372036s')).toBe(9_223_372_036)
  for (const text of ['9223372037s', '999999d', '1s'.repeat(51)]) expect(parseDurationSeconds(text)).toBeUndefined()
  expect([durationMs('999999d'), durationMs('1000001d')]).toEqual([999_999 * 86_400_000, undefined])
  expect(clientTimeout('999999999h')).toBe(999_999_999 * 3_600_000)
})
