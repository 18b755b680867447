import { expect, it } from 'vitest'
import { CONFLICT_RULES } from '../model/index.ts'
import { SYNC_OPTIONS } from './options.ts'

it('--on-conflict offers exactly the rules that sync supports', () => {
  expect(SYNC_OPTIONS['--on-conflict <rule>'].choices).toEqual(CONFLICT_RULES)
})
