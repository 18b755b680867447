import { describe, expect, it } from 'vitest'
import type { Finding } from './found.ts'
import { dedupeLocations, dedupe } from './dedupe.ts'

const finding = (
  where: string,
  severity: Finding['severity'],
  id?: string,
  code: Finding['code'] = 'import-bad-line',
): Finding => {
  return { severity, code, where, id, text: `${severity} of ${where}`, hint: undefined }
}

describe('dedupe', () => {
  it('keeps only the most severe finding for a line', () => {
    const all = [
      finding('.env:2', 'warning'),
      finding('.env:3', 'error', 'A'),
      finding('.env:2:1', 'error'),
      finding('.env:3:1', 'warning', 'A'),
    ]
    expect(dedupe(all).map(({ text }) => text)).toEqual(['error of .env:2:1', 'error of .env:3'])
  })

  it('keeps findings that differ in location, name or code', () => {
    const all = [
      finding('c.yml:2:7', 'error'),
      finding('c.yml:2:11', 'error'),
      finding('Dockerfile:2', 'error', 'A'),
      finding('Dockerfile:2', 'error', 'B'),
      finding('Dockerfile:2', 'error', 'B', 'import-not-text'),
    ]
    expect(dedupe(all)).toEqual(all)
  })
})

it('dedupeLocations keeps each location once, with or without its column', () => {
  expect(dedupeLocations(['.env:5', '.env:5:1', 'a.env:1:1', 'c.yml:5:7', 'c.yml:5:7'])).toEqual([
    '.env:5',
    'a.env:1:1',
    'c.yml:5:7',
  ])
})
