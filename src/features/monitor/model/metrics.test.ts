import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { firingOf } from './alerts.ts'
import { rulesText } from './files.ts'
import { METRICS, metricsText, sample } from '../../../core/health/metrics.ts'

const scope = { hub: 'h', environment: 'e' }
const page = (name: string): string => readFileSync(new URL(`../../../../docs/${name}.md`, import.meta.url), 'utf8')

it('escapes a label so that it stays on one line, and omits the notes', () => {
  const text = metricsText(scope, [sample('plenum_drift', -Infinity, { entry: 'a\\"} 1\nb' }, ['particular'])])
  expect(text).toContain(String.raw`plenum_drift{hub="h",environment="e",entry="a\\\"} 1\nb"} -Inf`)
  expect(text).not.toContain('particular')
})

it('shows durations in days', () => {
  const samples = [
    sample('plenum_credential_left_seconds', 129_600),
    sample('plenum_rotation_left_seconds', -259_200),
    sample('plenum_backup_age_seconds', 259_200),
    sample('plenum_access_review_left_seconds', -Infinity),
  ]
  expect(firingOf(samples).flatMap(({ notes }) => notes)).toEqual([
    '1.5 days left',
    '3.0 days overdue',
    '3.0 days old',
    'none has ever been recorded',
  ])
})

it('the docs have a section for each alert, and a row for each metric', () => {
  expect(
    page('reference/alerts')
      .match(/(?<=^### )Plenum\w+/gm)
      ?.toSorted(),
  ).toEqual(
    rulesText(scope, '')
      .match(/(?<=alert: )\w+/g)
      ?.toSorted(),
  )
  for (const name of Object.keys(METRICS)) expect(page('reference/alerts')).toContain(`\`${name}\``)
})
