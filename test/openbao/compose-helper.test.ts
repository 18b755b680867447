/** Tests the helper that runs a compose service without an engine. */
import { chmodSync, existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { pythonOf } from '../airflow/airflow.helper.ts'
import { composeServices, NO_COMPOSE, runInService } from '../airflow/compose.helper.ts'
import { IS_ROOT } from '../airflow/container.helper.ts'
import { project, useProjects } from '../support/adopt.helper.ts'

useProjects()

const problem = NO_COMPOSE ?? (existsSync(pythonOf('3.4')) ? undefined : 'Airflow 3.4 is not installed')

it('runs a service with only its own environment, user, mounts and host names', async ({ skip }) => {
  skip(problem !== undefined, problem)
  const folder = project({
    '.env': 'USED=1\nUNUSED=2\n',
    'dags/a.py': '',
    'private.txt': 'private',
    'stack.yaml': `
services:
  app:
    image: apache/airflow:3.4.1
    user: "1234:0"
    environment: [USED, UNSET, PRICE=5$$]
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes: [./dags:/usr/local/airflow/dags:ro, ./private.txt:/run/app/private.txt, ./logs:/logs, data:/data]
volumes:
  data:
`,
  })
  chmodSync(join(folder, 'dags'), 0o777)
  chmodSync(join(folder, 'private.txt'), 0o600)
  const compose = await composeServices(folder, { files: ['stack.yaml'] })
  const sh = async (script: string) => (await runInService(compose, 'app', ['sh', '-c', `exec 2>&1; ${script}`])).out

  const { out } = await runInService(compose, 'app', ['env'])
  expect(out.replaceAll(/^(?:AIRFLOW_HOME|HOME|LANG|PATH)=.*\n/gm, '')).toBe('PRICE=5$\nUSED=1\n')
  expect(await sh('id -u; id -G; ls /usr/local/airflow/dags')).toMatch(/^1234\n0\b.*\na\.py\n$/)
  expect(await sh('touch /usr/local/airflow/dags/b.py')).toContain('Read-only file system')
  expect(await sh('cat /run/app/private.txt')).toMatch(IS_ROOT ? /Permission denied/ : /^private$/)
  expect(await sh(`ls ${folder}`)).toContain('No such file')
  expect(await sh('getent hosts app host.docker.internal')).toMatch(/^(?:127\.0\.0\.1 .*\n){2}$/)
  await sh('echo kept > /data/file')
  expect(await sh('cat /data/file')).toBe('kept\n')
  expect(readdirSync(folder).sort()).toEqual(['.env', 'dags', 'private.txt', 'stack.yaml'])
})
