import { expect, it } from 'vitest'
import { changeRecord } from '../../hub/formats/change-records.ts'
import { startedBeforeChange } from './started-before.ts'

const [STARTED, COPIED] = [2000, 3000]

it.each([
  ['upgrade', 1000, 0],
  ['upgrade', 2500, 1],
  ['restore', 1000, 1],
])('a copy by %s of a value that was written at %d gives %d warnings', async (via, at, count) => {
  const entry = {
    declared: { envVars: [{ name: 'TIDE_KEY', field: 'TIDE_KEY' }] },
    stored: {
      versions: [{ version: 2, createdAt: COPIED }],
      customMetadata: changeRecord({ action: 'write', version: 2, at: COPIED }, { via }, ['TIDE_KEY'], { at }),
    },
  }
  const context = { session: { endpoint: { kind: 'service' } }, states: async () => ({ live: [entry] }) }
  const scheduler = {
    service: 'scheduler',
    entrypoint: '',
    command: 'airflow scheduler',
    isAirflowImage: true,
    startedAt: STARTED,
    variables: new Map(),
    mounts: [],
  }
  expect(await startedBeforeChange(context, [scheduler])).toHaveLength(count)
})
