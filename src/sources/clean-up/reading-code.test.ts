import { expect, it } from 'vitest'
import { withoutComments } from './reading-code.ts'

it('does not mistake a # in an f-string for a comment', () => {
  const line = 'url = f"{base.split("#")[0]}?key={os.environ["TIDE_KEY"]}"  '
  expect(withoutComments('a.py', `${line}# OLD_KEY`)).toBe(line)
})

it.each(['f"{', 'f"', 'f"{{', 'f"{a{', 'f"\\'])('terminates on %s, repeated', (start) => {
  expect(withoutComments('a.py', `${start.repeat(100_000)}\nKEY`)).toContain('KEY')
})
