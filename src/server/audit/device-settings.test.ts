import { describe, expect, it } from 'vitest'
import { readDeviceSettings } from './device-settings.ts'

const target = (type: string, options: Record<string, string>) => readDeviceSettings(type, options).target

describe('the settings of an audit device', () => {
  it.each<[string, Record<string, string>, object]>([
    ['file', { file_path: '/log/a' }, { kind: 'file', path: '/log/a', mode: undefined }],
    ['file', { path: 'a', mode: '0640' }, { kind: 'file', path: 'a', mode: 0o640 }],
    ['file', { file_path: 'a', mode: '0000' }, { kind: 'file', path: 'a', mode: 0 }],
    ['file', { file_path: 'a', mode: '' }, { kind: 'file', path: 'a', mode: undefined }],
    ['file', { file_path: 'STDOUT' }, { kind: 'stdout' }],
  ])('are parsed for %s %j', (type, options, expected) => {
    expect(target(type, options)).toEqual(expected)
  })

  it.each<[string, Record<string, string>, string]>([
    ['socket', {}, 'unknown backend type: "socket"'],
    ['file', {}, 'file_path is required'],
    ['file', { file_path: 'a', mode: '0888' }, 'mode must be octal permission bits, for example 0600'],
    ['file', { file_path: 'a', mode: '4755' }, 'mode must be octal permission bits, for example 0600'],
    ['file', { file_path: 'a', format: 'jsonx' }, 'only the json format is supported'],
    ['file', { file_path: 'a', hmac_accessor: 'maybe' }, 'error converting input for field "hmac_accessor"'],
  ])('are rejected for %s %j', (type, options, text) => {
    expect(() => target(type, options)).toThrow(text)
  })

  it('have defaults for the entry options, all of which can be changed', () => {
    expect(readDeviceSettings('file', { file_path: 'a' })).toMatchObject({
      entries: { hmacAccessor: true, elideListResponses: false },
      skipTest: false,
    })
    const changed = {
      file_path: 'a',
      hmac_accessor: 'false',
      elide_list_responses: '1',
      skip_test: 'true',
      format: 'json',
    }
    expect(readDeviceSettings('file', changed)).toMatchObject({
      entries: { hmacAccessor: false, elideListResponses: true },
      skipTest: true,
    })
  })
})
