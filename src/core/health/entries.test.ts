import { expect, it } from 'vitest'
import { undefinedIds } from './entries.ts'

const USED = ['region', 'api_token', 'MODE'].map((id) => ({ kind: 'variable', id }))
const LIVE = [{ kind: 'variable', id: 'mode' }]

const messages = (target) =>
  undefinedIds(USED, { hub: { entries: [], airflow: {} }, target }, LIVE).findings.map(
    ({ state, message }) => `${state}: ${message}`,
  )

it("does not warn of a setting that an adopted Airflow's database may have", () => {
  expect(messages({ airflowLocation: { compose: {} } })).toEqual([
    'note: 2 used by DAGs but not defined: api_token, MODE',
    "not-checked: whether Airflow's database has region",
  ])
  expect(messages({})).toEqual(['note: 3 used by DAGs but not defined: region, api_token, MODE'])
})
