import { expect, it } from 'vitest'
import { githubAnnotation } from './github-annotation.ts'

it('includes the location, and escapes text that looks like a workflow command', () => {
  const at = { file: '/hub/a,b: c.yaml', line: 3, column: 7 }
  const text = '100 % wrong\r\n::add-mask::x'
  expect(githubAnnotation({ severity: 'error', code: 'hub-yaml', at, text })).toBe(
    '::error file=/hub/a%2Cb%3A c.yaml,line=3,col=7,title=plenum hub-yaml::100 %25 wrong%0D%0A::add-mask::x',
  )
})
