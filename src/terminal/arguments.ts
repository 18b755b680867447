/** Parses and checks the values of options, so that a wrong value is refused before anything begins. */
import { InvalidArgumentError } from 'commander'
import { durationMs } from '../base/text/duration.ts'

export function parsePort(text: string): number {
  const value = Number(text)
  if (!/^\d{1,5}$/.test(text) || value > 65_535)
    throw new InvalidArgumentError('A port is a number from 0 to 65535 (0 picks a free one).')
  return value
}

export function parseMebibytes(text: string): number {
  if (/^\d{1,7}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('A size is a whole number of MiB.')
}

export function parseVersion(text: string): string {
  if (/^\d+\.\d+(\.\d+)?$/.test(text)) return text
  throw new InvalidArgumentError('A version looks like 3.3 or 4.8.4.')
}

/** `500ms`, `2s`, `1m`, `1h`, `30d` -> milliseconds; at least 100. */
export function parseDuration(text: string): number {
  const duration = durationMs(text) ?? 0
  if (duration >= 100) return duration
  throw new InvalidArgumentError('A duration is a number with its unit (500ms, 2s, 1m, 1h, 30d), 100ms or more.')
}

/** `2h` (two hours ago) or a time such as `2026-01-31T12:00Z` -> Unix ms. */
export function parseMoment(text: string): number {
  const ago = text.endsWith('ms') ? undefined : durationMs(text)
  const time = ago === undefined ? Date.parse(text) : Date.now() - ago
  if (!Number.isNaN(time) && (ago !== undefined || /^\d{4}-\d\d-\d\d/.test(text))) return time
  throw new InvalidArgumentError('A time is how long ago (30m, 2h, 3d), or a date as in 2026-01-31T12:00Z.')
}

export interface ListenPlace {
  readonly host: string
  readonly port: number
}

/** `127.0.0.1:9464`, `[::1]:9464`, `:9464` and `9464` (both on 127.0.0.1), or `none`. */
export function parsePlace(text: string): ListenPlace | 'none' {
  if (text === 'none') return 'none'
  const { host = '', port = '' } = /^(?:(?<host>[^:\s[\]]+|\[[^\]\s]+\])?:)?(?<port>\d{1,5})$/.exec(text)?.groups ?? {}
  if (port === '') throw new InvalidArgumentError('A place is HOST:PORT, PORT, or none.')
  return { host: host === '' ? '127.0.0.1' : host.replaceAll(/^\[|\]$/g, ''), port: parsePort(port) }
}
