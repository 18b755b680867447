import { expect, it } from 'vitest'
import { createHubFlagInserter } from '../../../base/text/hub-flags.ts'
import { notChecked, problem } from '../../../core/health/outcome.ts'
import { section, SECTIONS } from '../../../hub/status-format.ts'
import { PLAIN } from '../../../terminal/screen.ts'
import { statusLines } from './status-lines.ts'

const style = { paint: PLAIN, calls: createHubFlagInserter({ environment: 'prod' }) }

it('fits in 80 by 24 with any number of problems, and suggests a command in each section', () => {
  const due = Array.from({ length: 20 }, (_, n) =>
    problem(`db${n} is due for rotation`, `run \`plenum rotate db${n}\``),
  )
  const many = [problem('a long message '.repeat(40)), ...due]
  for (const findings of [many, many.toReversed(), many.slice(1)]) {
    const lines = statusLines(
      SECTIONS.map((name) => section(name, null, findings)),
      style,
    )
    expect(lines.length).toBeLessThanOrEqual(21)
    expect(lines.filter(({ length }) => length > 80)).toEqual([])
    expect(
      lines
        .join('\n')
        .split(/^(?=!!)/m)
        .map((text) => /`plenum .* -e prod`/.test(text)),
    ).toEqual(SECTIONS.map(() => true))
  }
})

it('marks a section as ok only if all of it was checked, and escapes names', () => {
  const sections = [section('entries', '2 of 3 in Vault', [notChecked('a\n\u001B[2Jb')]), section('drift', 'none')]
  const lines = statusLines(sections, style)
  expect(lines.map((line) => line.slice(0, 2))).toEqual(['??', '  ', 'ok'])
  expect(lines.join()).not.toContain('\u001B')
})
