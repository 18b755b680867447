import { describe, expect, it } from 'vitest'
import { pathOfAddress } from './addresses.ts'

const PATHS = {
  connection: (id: string) => `airflow/connections/${id}`,
  variable: (key: string) => `airflow/variables/${key}`,
}

describe('pathOfAddress', () => {
  it.each([
    ['connection:warehouse', 'airflow/connections/warehouse'],
    ['variable:symbols', 'airflow/variables/symbols'],
    ['variable:team/key', 'airflow/variables/team/key'],
  ])('the path of %s is %s', (address, path) => {
    expect(pathOfAddress(address, PATHS)).toBe(path)
  })

  it.each([
    'connection:',
    'variable:',
    'variable:../up',
    'connection:a b',
    'variable:with:colons',
    'variable:a/../b',
    'secret:a',
    'nothing',
    '',
  ])('there is no path for %s', (address) => {
    expect(pathOfAddress(address, PATHS)).toBeUndefined()
  })
})
