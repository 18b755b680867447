import { describe, expect, it } from 'vitest'
import { parseDuration, parseMoment, parseHostAndPort, parsePort } from './arguments.ts'

describe('parseDuration', () => {
  it.each([
    ['100ms', 100],
    ['500ms', 500],
    ['2s', 2000],
    ['1m', 60_000],
    ['1h', 3_600_000],
    ['024s', 24_000],
    ['0.5s', 500],
    ['1h30m', 5_400_000],
    ['1234567s', 1_234_567_000],
  ])('%s is %d ms', (text, ms) => {
    expect(parseDuration(text)).toBe(ms)
  })

  it.each(['', '2', 's', '0s', '99ms', '-1s', '2 s', ' 2s', '2S', '1w', '1e3s', '2s5', '1000001d', '٢s'])(
    'rejects %s',
    (text) => {
      expect(() => parseDuration(text)).toThrow(
        'Expected a duration of at least 100ms, such as 500ms, 2s, 1m, 1h or 30d.',
      )
    },
  )
})

describe('parseMoment', () => {
  it.each([
    ['30s', 30_000],
    ['2h', 7_200_000],
    ['3d', 259_200_000],
  ])('%s is %d ms ago', (text, ms) => {
    const before = Date.now()
    const moment = parseMoment(text)
    expect([moment >= before - ms, moment <= Date.now() - ms]).toEqual([true, true])
  })

  it.each([
    ['2026-01-31', Date.UTC(2026, 0, 31)],
    ['2026-01-31T12:00Z', Date.UTC(2026, 0, 31, 12)],
    ['2026-01-31T12:00:05+02:00', Date.UTC(2026, 0, 31, 10, 0, 5)],
  ])('parses %s as an absolute time', (text, time) => {
    expect(parseMoment(text)).toBe(time)
  })

  it.each(['', 'soon', '2', 'h', '2 h', '1', '2026', '2026-13-01', '100ms', '-2h'])('rejects %s', (text) => {
    expect(() => parseMoment(text)).toThrow(
      'Expected a relative time (30m, 2h, 3d) or a date such as 2026-01-31T12:00Z.',
    )
  })
})

describe('parseHostAndPort', () => {
  it.each([
    ['127.0.0.1:9464', '127.0.0.1', 9464],
    ['0.0.0.0:80', '0.0.0.0', 80],
    ['localhost:0', 'localhost', 0],
    ['[::1]:9464', '::1', 9464],
    [':9464', '127.0.0.1', 9464],
    ['9464', '127.0.0.1', 9464],
  ])('%s is %s, port %d', (text, host, port) => {
    expect(parseHostAndPort(text)).toEqual({ host, port })
  })

  it('accepts "none"', () => {
    expect(parseHostAndPort('none')).toBe('none')
  })

  it.each([
    '',
    ':',
    'localhost',
    'localhost:',
    '::1:9464',
    'a b:80',
    'host:80x',
    'http://host:80',
    '[::1]',
    '[]:80',
    '[::1:80',
  ])('rejects %s', (text) => {
    expect(() => parseHostAndPort(text)).toThrow('Expected HOST:PORT, PORT or none.')
  })

  it('rejects a port above 65535', () => {
    expect(() => parseHostAndPort('127.0.0.1:65536')).toThrow('Expected a port from 0 to 65535')
  })
})

describe('parsePort', () => {
  it.each([
    ['0', 0],
    ['8200', 8200],
    ['65535', 65_535],
  ])('%s is %d', (text, port) => {
    expect(parsePort(text)).toBe(port)
  })

  it.each(['', '-1', '65536', '80a', '1.5', '0x50', ' 80'])('rejects %s', (text) => {
    expect(() => parsePort(text)).toThrow('Expected a port from 0 to 65535')
  })
})
