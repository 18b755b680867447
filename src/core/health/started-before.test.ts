import { expect, it } from 'vitest'
import { changeRecord } from '../../hub/formats/change-records.ts'
import { checkContainers } from './containers.ts'
import { startedBeforeChange } from './started-before.ts'

const [STARTED, COPIED] = [2000, 3000]
const scheduler = {
  service: 'scheduler',
  entrypoint: '',
  command: 'airflow scheduler',
  isAirflowImage: true,
  startedAt: STARTED,
  variables: new Map(),
  mounts: [],
}
const session = {
  endpoint: { kind: 'service' },
  hub: { airflow: { options: new Map([['core.fernet_key', 'keys/fernet']]) } },
}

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
  const context = { session, states: async () => ({ live: [entry] }) }
  expect(await startedBeforeChange(context, [scheduler])).toHaveLength(count)
})

it.each([
  [1, 3000, []],
  [2, 1000, []],
  [2, 3000, ['Airflow started before core.fernet_key changed']],
])("version %d of an option's entry, written at %d, gives %j", async (version, createdAt, messages) => {
  const entry = {
    declared: { kind: 'secret', id: 'keys/fernet' },
    stored: { versions: [{ version, createdAt }], customMetadata: {} },
  }
  const found = await startedBeforeChange({ session, states: async () => ({ live: [entry] }) }, [scheduler])
  expect(found.map(({ message }) => message)).toEqual(messages)
})

it("is part of a status that reads no values, as the web UI's is", async () => {
  const entry = {
    declared: { envVars: [{ name: 'TIDE_KEY', field: 'value' }] },
    stored: { versions: [{ version: 2, createdAt: COPIED }], customMetadata: {} },
  }
  const hub = { ...session.hub, folder: '/dev/null', projects: [], entries: [] }
  const { findings } = await checkContainers({
    session: { ...session, hub, environment: 'dev', served: { environment: 'dev' } },
    comparesValues: false,
    states: async () => ({ live: [entry] }),
    containers: async () => [{ ...scheduler, isRunning: true }],
  })
  expect(findings.map(({ message }) => message)).toEqual(['Airflow started before TIDE_KEY changed'])
})
