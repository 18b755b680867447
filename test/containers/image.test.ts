/** Builds the Dockerfile, and runs the image with the restrictions of the pods that Plenum generates. */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { promisify } from 'node:util'
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/setup.mjs'
import { NO_ENGINE } from './engine.helper.ts'

const IMAGE = `plenum-test-${randomBytes(4).toString('hex')}`
const RESTRICTED = '--read-only --tmpfs=/tmp --cap-drop=ALL --security-opt=no-new-privileges --network=none'.split(' ')

const docker = async (...args: string[]) => (await promisify(execFile)('docker', args)).stdout.trim()

beforeEach(({ skip }) => skip(NO_ENGINE !== undefined, NO_ENGINE))

beforeAll(async () => {
  if (NO_ENGINE !== undefined) return undefined
  // The first stage gets a name too, or the classic builder would leave it behind.
  await docker('build', '--quiet', '--force-rm', '--target=build', '--tag', `${IMAGE}:build`, root)
  await docker('build', '--quiet', '--force-rm', '--tag', IMAGE, root)
  return () => docker('rmi', IMAGE, `${IMAGE}:build`)
})

it('does not run as root', async () => {
  expect(await docker('run', '--rm', '--entrypoint=id', IMAGE, '-u')).toBe('1000')
})

it('stores a value and reads DAG code, as a user without a name', async () => {
  const script = `
    mkdir -p /tmp/hub/dags && cd /tmp/hub
    echo AIRFLOW_VAR_TIDE=planted >.env
    echo 'from airflow.sdk import Variable; Variable.get("tide")' >dags/harbour.py
    plenum import env-file .env --project harbour --yes >&2
    rm .env
    plenum show tide --reveal value
    plenum uses tide`
  const printed = await docker('run', '--rm', ...RESTRICTED, '--user=4321', '--entrypoint=sh', IMAGE, '-ec', script)
  expect(printed).toContain('planted')
  expect(printed).toContain('dags/harbour.py:1')
})

it('serves, and exits with status 0 when the container is stopped', async () => {
  const id = await docker('run', '--detach', ...RESTRICTED, IMAGE, 'server', '--dev')
  onTestFinished(() => docker('rm', '--force', id))
  const health = "fetch('http://127.0.0.1:8200/v1/sys/health').then(({ status }) => console.log(status))"
  await expect.poll(() => docker('exec', id, 'node', '-e', health), { timeout: 60_000, interval: 500 }).toBe('200')
  await docker('stop', '-t', '60', id)
  expect(await docker('wait', id)).toBe('0')
})
