import { expect, it } from 'vitest'
import { note, notChecked, problem, routine } from '../../../core/health/outcome.ts'
import { section } from '../../../hub/formats/status-format.ts'
import { PLAIN } from '../../../terminal/screen.ts'
import { briefLines, statusLines, verdictOf } from './status-lines.ts'
import type { Outcomes } from '../../../core/health/checks.ts'
import { briefOf } from '../model/brief.ts'

const style = { paint: PLAIN }

it('shows a dead secret ID once, keeps warnings, and leaves out routine notes', () => {
  const ofRole = (message: string) => ({ findings: [problem(message, 'run `plenum up`', { subject: 'airflow' })] })
  const outcomes: Outcomes = new Map([
    ['credentials', ofRole('expired')],
    ['role-files', ofRole('wrong file')],
    ['role-secret-id', ofRole('no live secret ID')],
    ['rotations', { findings: [note('due', 'run `plenum rotate --due`')] }],
    ['backup', { findings: [routine('none', 'back up', { gap: 'backups' })] }],
  ])
  const brief = briefOf(outcomes, undefined, 0)
  expect([verdictOf(brief), ...briefLines(brief, style)]).toEqual([
    '1 problem, 1 warning',
    'x no live secret ID',
    '  > run `plenum up`',
    '! due',
    '  > run `plenum rotate --due`',
    'not checked: backups, whether connections work',
  ])
})

it('fits on one screen with any number of problems', () => {
  const problems = Array.from({ length: 30 }, (_, n) => problem(`db${n} is due`, `run \`plenum rotate db${n}\``))
  expect(briefLines({ problems, warnings: [], unchecked: 'Airflow' }, style).slice(20)).toEqual([
    'and 20 more: pass --verbose',
    'not checked: Airflow',
  ])
})

it('marks a section as ok only if all of it was checked, and escapes names', () => {
  const sections = [section('entries', '2 of 3 in Vault', [notChecked('a\n\u001B[2Jb')]), section('drift', 'none')]
  const lines = statusLines(sections, style)
  expect(lines.map((line) => line.slice(0, 2))).toEqual(['??', '  ', 'ok'])
  expect(lines.join()).not.toContain('\u001B')
})
