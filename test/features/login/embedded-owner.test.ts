/**
 * Tests logging in on the machine that runs the embedded server, where the credentials of the `operator` role are also
 * available.
 */
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { connect } from '../../../src/core/runtime/connect.ts'
import { endpointOf } from '../../../src/core/runtime/endpoint.ts'
import { vaultsOf } from '../../../src/features/ui/environment-vault.ts'
import { handOver } from '../../../src/features/ui/sign-in-link.ts'
import { openHub, silent } from '../../../src/api/index.ts'
import { lookupSelf } from '../../../src/vault/index.ts'
import { withClient } from '../../../src/vault/with-client.ts'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

it("uses the person's login for commands and the web UI, but not for jobs, until logout", async () => {
  const place = newPlace()
  const run = (command: string, input?: string) => plenum(place, command.split(' '), { input })
  onTestFinished(() => run('down'))
  expect((await run('up --port 0 --detach -q')).status).toBe(0)
  expect((await run('whoami')).stdout).toContain('the operator role')
  rmSync(join(place.run, 'credentials/dev/project-trading'), { recursive: true })
  expect(await run('env')).toMatchObject({ status: 1, stderr: expect.stringContaining('[credentials-missing]') })

  const link = (await run('people add pat --role review --all-projects --yes')).stdout.trim()
  expect((await run('login --invite', `${link}\ncanary-password`)).status).toBe(0)
  const refused = await run('people add kim --role edit --all-projects --yes')
  expect(refused).toMatchObject({ status: 1, stderr: expect.stringContaining('need the `operator` role') })
  expect(refused.stderr).not.toContain('plenum up')

  const config = join(place.home, 'config')
  const hub = openHub(
    { hub: place.hub, environment: 'dev', processEnv: { HOME: place.home, XDG_CONFIG_HOME: config } },
    silent,
  )
  const job = await withClient(connect(hub, { as: 'rotate', endpoint: await endpointOf(hub) }), lookupSelf)
  expect(job.policies).toContain('plenum-demo-operator')

  const sessions = join(config, 'plenum/sessions')
  const { token } = JSON.parse(readFileSync(join(sessions, readdirSync(sessions)[0]), 'utf8'))
  const vaults = vaultsOf(hub, true, silent)
  const target = { origin: 'http://127.0.0.1:8190', environment: 'dev' }
  const handed = await handOver(vaults, 'dev', target, { observer: silent, signal: AbortSignal.timeout(100_000) })
  await vaults.get('dev').close()
  handed.removeFile()
  expect(handed.hasLent(token)).toBe(true)

  await run('down')
  expect(await run('logout')).toMatchObject({ status: 1, stderr: expect.stringMatching(/not revoked: .* not running/) })
  expect(readdirSync(sessions)).toEqual([])
})
