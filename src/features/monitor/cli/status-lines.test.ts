import { expect, it } from 'vitest'
import { createHubFlagInserter } from '../../../base/text/hub-flags.ts'
import { PLAIN } from '../../../terminal/screen.ts'
import { ALERTS } from '../model/alerts.ts'
import { alertFindings, notChecked, problem, section, SECTIONS } from '../model/status.ts'
import { statusLines } from './status-lines.ts'

const style = { paint: PLAIN, calls: createHubFlagInserter({ environment: 'prod' }) }

it('fits in 80 by 24 with any number of problems, and suggests a command in each section', () => {
  const firing = ALERTS.map((alert) => ({
    ...alert,
    labels: { entry: 'connection:warehouse' },
    notes: ['3.0 days over'],
  }))
  const many = [problem('a long message '.repeat(40)), ...alertFindings(firing, () => 'warehouse')]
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
