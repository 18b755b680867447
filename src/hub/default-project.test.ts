import { expect, it } from 'vitest'
import { defaultProject } from './default-project.ts'

it.each([
  [[], 'main'],
  [['trading'], 'trading'],
  [['trading', 'risk'], 'unassigned'],
  [['trading', 'shared'], 'shared'],
  [['trading', 'main'], 'unassigned'],
  [['common', 'trading'], 'common'],
  [['shared', 'unassigned'], 'unassigned'],
])('the default project of %j is %s', (projects, expected) => {
  expect(defaultProject(projects)).toBe(expected)
})
