import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { settingFinding } from './environment-setting.ts'

it.each(['CORE', 'DATABASE'])('suggests _CMD for the database URL in the section %s', (section) => {
  const name = `AIRFLOW__${section}__SQL_ALCHEMY_CONN`
  const url = sensitive('postgresql://airflow:planted-password@db/airflow')
  expect(settingFinding(name, url, { source: 'env-file', where: '.env:1' })?.hint).toContain(`set ${name}_CMD`)
})
