/** `status` and the monitor watch the secret ID that the pipeline uses, and no other. */
import { setTimeout as wait } from 'node:timers/promises'
import { it, vi } from 'vitest'
import { field } from '../../support/target.helper.ts'
import { fails, pipelineHub, project, succeeds } from './pipeline.helper.ts'

vi.setConfig({ testTimeout: 180_000 })

async function watched(role = 'ci', settings = {}) {
  const hub = await pipelineHub(project('cranes'), settings)
  const path = `auth/approle/role/${hub.prefix}${role}`
  const post = (to: string, body: object) => hub.target.request('POST', to, { body })
  return {
    ...hub,
    path,
    post,
    destroy: (login = hub.held(role)) => post(`${path}/secret-id/destroy`, { secret_id: login.PLENUM_SECRET_ID }),
    async isQuiet() {
      succeeds(await hub.operator('status'))
      succeeds(await hub.monitor())
    },
    async isLockedOut() {
      fails(await hub.operator('status'), new RegExp(`pipeline of role ${role} is locked out`))
      fails(await hub.monitor(), /PlenumPipelineLockedOut/)
    },
  }
}

it.each([
  ['ci', {}, ''],
  ['ci-cranes', { teams: 'apart' }, ' --project cranes'],
])('misses the secret ID that %s uses, although another one lives', async (role, settings, flags) => {
  const hub = await watched(role, settings)
  const copied = hub.held(role)
  succeeds(await hub.job(copied, flags))
  hub.commit({ cranes: { variables: { tide: 'low' } } })
  for (const line of ['apply --yes', `credentials renew ${role}`]) succeeds(await hub.operator(line))
  await hub.destroy(copied)
  await hub.isLockedOut()
  succeeds(await hub.job(hub.held(role), flags))
  await hub.isQuiet()
})

it('ignores an unused secret ID that ends, and warns before a used one does', async () => {
  const hub = await watched()
  await hub.post(hub.path, { secret_id_ttl: '24h' })
  await hub.destroy()
  await hub.operator('credentials renew ci')
  succeeds(await hub.operator('apply --yes'))
  await hub.isQuiet()
  await hub.destroy()
  await hub.isQuiet()
  const secretId = field(await hub.post(`${hub.path}/secret-id`, { ttl: '1h' }), 'data', 'secret_id')
  const byHand = { ...hub.held(), PLENUM_SECRET_ID: String(secretId) }
  succeeds(await hub.job(byHand))
  await wait(1000)
  await hub.post(`${hub.path}/secret-id`, {})
  fails(await hub.operator('status'), /pipeline's secret ID of role ci expires/)
  fails(await hub.monitor(), /PlenumCredentialEnding/)
  await hub.destroy(byHand)
  await hub.isLockedOut()
})

it('names a locked role and a deleted one', async () => {
  const hub = await watched()
  succeeds(await hub.job())
  const tune = (isOff: boolean) =>
    hub.post('sys/auth/approle/tune', { user_lockout_config: { lockout_disable: isOff } })
  await tune(false)
  for (let tries = 0; tries < 6; tries += 1)
    await hub.post('auth/approle/login', { role_id: hub.held().PLENUM_ROLE_ID, secret_id: 'retired' })
  await hub.isLockedOut().finally(() => tune(true))
  await hub.isQuiet()
  await hub.target.request('DELETE', hub.path)
  await hub.isLockedOut()
  succeeds(await hub.operator('up --yes'))
  succeeds(await hub.job())
  await hub.isQuiet()
})
