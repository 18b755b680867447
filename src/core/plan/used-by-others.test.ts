import { expect, it } from 'vitest'
import { HEAD, loaded } from '../../hub/hub-text.helper.ts'
import { usedByOthers } from './used-by-others.ts'

it('finds the paths that other projects copy from, and ignores copies within the project', () => {
  const hub = loaded(`${HEAD}projects:
  a: { variables: { one: { vault: { path: projects/a/s, field: f } } } }
  b: { variables: { two: { vault: { path: projects/a/t, field: f } }, three: x } }
`)
  expect([...usedByOthers(hub, (project) => project === 'a')]).toEqual([['projects/a/t', 'variable:two']])
})
