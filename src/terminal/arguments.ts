/** Parses and validates option values, so that an invalid value is rejected before the command starts. */
import { InvalidArgumentError } from 'commander'
import { durationMs } from '../base/text/duration.ts'

export function parsePort(text: string): number {
  const value = Number(text)
  if (!/^\d{1,5}$/.test(text) || value > 65_535)
    throw new InvalidArgumentError('Expected a port from 0 to 65535 (0 picks a free port).')
  return value
}

export function parseVersion(text: string): string {
  if (/^\d+\.\d+(\.\d+)?$/.test(text)) return text
  throw new InvalidArgumentError('Expected a version such as 3.4 or 4.8.4.')
}

/** Parses a duration such as `500ms`, `2s`, `1m`, `1h` or `30d` into milliseconds. The minimum is 100 ms. */
export function parseDuration(text: string): number {
  const duration = durationMs(text) ?? 0
  if (duration >= 100) return duration
  throw new InvalidArgumentError('Expected a duration of at least 100ms, such as 500ms, 2s, 1m, 1h or 30d.')
}

/**
 * Parses a relative time (`2h` means two hours ago) or a timestamp such as `2026-01-31T12:00Z` into Unix milliseconds.
 */
export function parseMoment(text: string): number {
  const ago = text.endsWith('ms') ? undefined : durationMs(text)
  const time = ago === undefined ? Date.parse(text) : Date.now() - ago
  if (!Number.isNaN(time) && (ago !== undefined || /^\d{4}-\d\d-\d\d/.test(text))) return time
  throw new InvalidArgumentError('Expected a relative time (30m, 2h, 3d) or a date such as 2026-01-31T12:00Z.')
}

export interface HostAndPort {
  readonly host: string
  readonly port: number
}

/**
 * Parses a listen address: `127.0.0.1:9464`, `[::1]:9464`, `:9464`, `9464` or `none`. The default host is 127.0.0.1.
 */
export function parseHostAndPort(text: string): HostAndPort | 'none' {
  if (text === 'none') return 'none'
  const { host = '', port = '' } = /^(?:(?<host>[^:\s[\]]+|\[[^\]\s]+\])?:)?(?<port>\d{1,5})$/.exec(text)?.groups ?? {}
  if (port === '') throw new InvalidArgumentError('Expected HOST:PORT, PORT or none.')
  return { host: host === '' ? '127.0.0.1' : host.replaceAll(/^\[|\]$/g, ''), port: parsePort(port) }
}
