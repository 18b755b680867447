/** A project that 0.2.0 wired to the embedded server is upgraded, and a real Airflow reads its values. */
import { expect, it, onTestFinished } from 'vitest'
import { project, useProjects } from '../support/adopt.helper.ts'
import { unpackSample } from '../support/older-compose.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { userWith } from './user.helper.ts'

useProjects('real')

const READ = `from airflow.configuration import ensure_secrets_loaded
backend = ensure_secrets_loaded()[0]
print("got", type(backend).__module__, backend.get_variable("tide_token"), backend.get_connection("harbour").password)`

it('gives Airflow the values of a 0.2.0 project from the Vault service', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const folder = project({ 'dags/tides.py': '', 'read.py': READ })
  unpackSample('0.2.0-embedded', folder, folder)
  const user = userWith(folder, `upgrade-${process.pid}`)
  onTestFinished(() => user.remove())
  await user.run('mv .config ~; cp compose.yaml earlier.txt; plenum upgrade --yes; plenum up')
  const { stdout } = await user.run('docker compose run --rm -T --entrypoint python scheduler - <read.py')
  expect(stdout).toContain('got plenum_airflow.backend kanary-3 kanary-1')
  // An old branch, or a host that is upgraded first, still has this service. What it prints goes to Docker's log.
  expect((await user.run('docker compose -f earlier.txt run --rm -T plenum-up-must-be-running')).stdout).toBe('')
  await user.run('plenum restore tide_token 1 --yes')
  expect((await user.run('plenum show tide_token --reveal')).stdout.trim()).toBe('kanary-2')
  expect((await user.run('plenum upgrade')).stderr).toContain('already up to date')
})
