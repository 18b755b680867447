import { expect, it } from 'vitest'
import { CONFLICT_RULES } from '../model/index.ts'
import { SYNC_COMMAND } from './spec.ts'

it('--on-conflict offers exactly the rules that sync has', () => {
  expect(SYNC_COMMAND.options?.find(({ long }) => long === '--on-conflict')?.argChoices).toEqual(CONFLICT_RULES)
})
