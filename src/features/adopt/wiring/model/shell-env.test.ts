import { expect, it } from 'vitest'
import { isShellSafe } from './shell-env.ts'

it('lets a shell source plain assignments and comments', () => {
  expect(isShellSafe(`# a $(note)\n\nA=1\nexport B='x y&z'\nC="a b" # why\nD=\nE=https://h:1/p\n`)).toBe(true)
})

it.each(['A=$(id)', 'A="`id`"', 'A=x y', 'A=h?a=1&b=2', 'A = 1', 'A="$B"', 'A=1\r', 'id', "A='x\ny'", 'A=~/x'])(
  'does not let a shell source %j',
  (text) => expect(isShellSafe(text)).toBe(false),
)
