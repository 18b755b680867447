import { describe, expect, it } from 'vitest'
import { loaded, project } from '../../hub/hub-text.helper.ts'
import { SyncedObjects } from './objects.ts'

const objects = new SyncedObjects(loaded(project('variables: { other: x }')))

describe('the path of an address', () => {
  it.each([
    ['connection:warehouse', 'airflow/connections/warehouse'],
    ['variable:symbols', 'airflow/variables/symbols'],
    ['variable:team/key', 'airflow/variables/team/key'],
  ])('the path of %s is %s', (address, path) => {
    expect(objects.pathOf(address)).toBe(path)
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
  ])('%s has no path', (address) => {
    expect(objects.pathOf(address)).toBeUndefined()
  })
})
