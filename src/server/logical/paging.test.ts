import { describe, expect, it } from 'vitest'
import type { JsonObject } from '../../base/json/index.ts'
import { boundedPageFields, pageFields } from './paging.ts'

const fields = (data: JsonObject): unknown => boundedPageFields(data, 10)

describe('pagination fields', () => {
  it('are `after` and `limit`, where a missing, zero, negative or "max" limit means no limit', () => {
    expect(pageFields({ after: 'a/b', limit: '5' })).toEqual({ after: 'a/b', limit: 5 })
    for (const limit of [0, '0', '', -1, '-7', 'max', null])
      expect(pageFields({ limit })).toEqual({ after: '', limit: 0 })
    expect(pageFields({})).toEqual({ after: '', limit: 0 })
    for (const limit of ['planted', ' ', '1.5', true, []]) {
      expect(() => pageFields({ limit })).toThrow('Field validation failed')
      expect(() => pageFields({ limit })).not.toThrow('planted')
    }
  })

  it('S31: default to the policy’s limit', () => {
    for (const limit of [null, 0, '0', '', '000', 'max'])
      expect(fields({ after: 'x', limit })).toEqual({ after: 'x', limit: 10 })
    expect(boundedPageFields(undefined, 10)).toEqual({ limit: 10 })
    expect(fields({ limit: '7' })).toEqual({ limit: 7 })
    expect(fields({ limit: 10 })).toEqual({ limit: 10 })
  })

  it('S31: are rejected if the limit exceeds the policy’s, is negative or is not a number', () => {
    for (const limit of [
      11,
      '11',
      '99999999999999999999',
      -1,
      '-1',
      '+5',
      ' 5',
      '5 ',
      '0x5',
      '1e1',
      1.5,
      'MAX',
      true,
      ['5'],
      {},
    ]) {
      expect([limit, fields({ limit })]).toEqual([limit, undefined])
    }
  })

  it('are bounded without mutating the request data', () => {
    const data: JsonObject = { limit: 'max' }
    boundedPageFields(data, 10)
    expect(data).toEqual({ limit: 'max' })
  })
})
