import { expect, it } from 'vitest'
import { exposedVariables } from './exposed-variables.ts'

const entries = [
  { kind: 'connection', id: 'cranes_db', project: 'cranes' },
  { kind: 'connection', id: 'tides', project: 'cranes', sharedWith: ['ships'] },
  { kind: 'variable', id: 'region', project: 'cranes', sharedWith: 'all' },
]
const NAMES = ['PATH', 'AIRFLOW_CONN_CRANES_DB', 'AIRFLOW_CONN_TIDES', 'AIRFLOW_VAR_REGION', 'AIRFLOW_VAR_OTHER']
const found = (purpose, teams = 'apart') =>
  exposedVariables({ teams, entries }, { purpose }, NAMES).map(({ severity, message }) => [
    severity,
    ...message.match(/AIRFLOW\w+/g),
  ])

it("fails for a variable that contains another team's entry, and warns about an undeclared entry", () => {
  const other = ['warning', 'AIRFLOW_VAR_OTHER']
  expect(found({ kind: 'team', project: 'cranes' })).toEqual([other])
  expect(found({ kind: 'team', project: 'ships' })).toEqual([['error', 'AIRFLOW_CONN_CRANES_DB'], other])
  expect(found({ kind: 'shared' })).toEqual([['error', 'AIRFLOW_CONN_CRANES_DB', 'AIRFLOW_CONN_TIDES']])
  expect(found({ kind: 'shared' }, 'moving')).toEqual([])
})
