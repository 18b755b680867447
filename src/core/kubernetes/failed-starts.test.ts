import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { failedStarts } from './failed-starts.ts'

const SEALED = 'plenum: cannot read env_vars from Vault: Vault at https://vault:8200 is sealed'
const pod = (name, message, { finishedAt = '2027-01-04T10:00:00Z', ready = false } = {}) => ({
  metadata: { name },
  status: { containerStatuses: [{ ready, state: {}, lastState: { terminated: { message, finishedAt } } }] },
})
const findings = (...items) =>
  failedStarts(
    { run: async () => sensitive(JSON.stringify({ items })) },
    { name: 'airflow', namespace: 'airflow' },
    Date.parse('2027-01-04T12:00:00Z'),
  )

it('reports the cause of the latest pod that did not start', async () => {
  const earlier = pod('first', SEALED, { finishedAt: '2027-01-04T09:00:00Z' })
  expect(await findings(pod('second', SEALED), earlier)).toMatchObject([
    { severity: 'warning', message: expect.stringMatching(/in 2 pods .* second .*: Vault at \S+ is sealed$/) },
  ])
})

it("ignores a container's own output, a pod that has recovered, and an old failure", async () => {
  const old = pod('old', SEALED, { finishedAt: '2027-01-03T11:00:00Z' })
  const loud = pod('loud', `${SEALED}\npassword=canary`)
  expect(await findings(loud, pod('well', SEALED, { ready: true }), old)).toEqual([])
})
