/**
 * Tests the service that `plenum adopt` adds to a compose file, using the real OpenBao and the commands that adopt
 * prints to populate it.
 */
import { chmodSync, existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { adopt } from '../../src/features/adopt/adopt.ts'
import { pythonOf } from '../airflow/airflow.helper.ts'
import { airflowInService, composeServices, NO_COMPOSE, runInService, startService } from '../airflow/compose.helper.ts'
import { IS_ROOT } from '../airflow/container.helper.ts'
import { HUB } from '../features/adopt/projects.helper.ts'
import { project, useProjects, work, YES } from '../support/adopt.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { freeNodes } from '../support/nodes.helper.ts'

useProjects()

const problem = NO_COMPOSE ?? (existsSync(pythonOf('3.3')) ? undefined : 'Airflow 3.3 is not installed')

/** Adopts the project and runs the commands that adopt prints. Returns a function that runs more commands. */
async function adoptAndStart(folder: string): Promise<(line: string, input?: string) => Promise<void>> {
  const [listen] = await freeNodes(1)
  const { next } = await adopt(folder, { ...YES, listen, skip: ['proof'] })
  await startService(await composeServices(folder), 'openbao')
  const plenum = (line: string, input = '') =>
    runPlenum(line.split(' ').slice(1), { cwd: folder, env: { HOME: work }, input })
  const succeed = async (line: string, input?: string): Promise<void> => {
    const { status, stdout, stderr } = await plenum(line, input)
    expect(status, `${line}\n${stdout}${stderr}`).toBe(0)
  }
  const [login = '', ...others] = next.filter((line) => line.startsWith('plenum '))
  await expect.poll(() => plenum(login), { timeout: 90_000, interval: 500 }).toMatchObject({ status: 0 })
  for (const line of others) await succeed(line)
  return succeed
}

it("replaces a hub's dev server and serves the entries that are added later", { timeout: 360_000 }, async ({
  skip,
}) => {
  skip(problem !== undefined, problem)
  const inside = Object.entries(HUB).map(([path, text]) => [`hub/${path}`, text])
  const folder = join(project({ ...Object.fromEntries(inside), 'elsewhere/.env': '' }), 'hub')
  const plenum = await adoptAndStart(folder)
  await plenum(
    'plenum add connection project_trading_broker --project trading -e compose --yes',
    'http://me:kanary-1@broker',
  )
  await plenum('plenum add variable exchange_key --project shared -e compose --yes', 'kanary-2')
  const asked = { connections: ['project_trading_broker'], variables: ['exchange_key'] }
  expect(await airflowInService(await composeServices(folder), 'airflow-scheduler', '3.3', asked)).toEqual({
    dags: ['orders', 'report'],
    broken: {},
    connections: { project_trading_broker: expect.objectContaining({ host: 'broker', password: 'kanary-1' }) },
    variables: { exchange_key: 'kanary-2' },
  })
  const again = await adopt(folder, YES)
  expect([again.adopted, again.files, again.next.filter((line) => line.includes('promote'))]).toEqual([true, [], []])
})

it('becomes healthy, stores the values, and serves them to the scheduler', { timeout: 360_000 }, async ({ skip }) => {
  skip(problem !== undefined, problem)
  const folder = project()
  const plenum = await adoptAndStart(folder)
  // Exclude risk_limits, because its value is only a default that the shell can override.
  await plenum('plenum import folder . --check -e compose --except risk_limits')

  const compose = await composeServices(folder)
  const names = Object.keys(compose.services['scheduler']?.environment ?? {})
  expect(names.filter((name) => /^AIRFLOW_(?:CONN|VAR)_/.test(name))).toEqual(['AIRFLOW_VAR_RISK_LIMITS'])
  const airflow = await airflowInService(compose, 'scheduler', '3.3', {
    connections: ['risk_db', 'absent'],
    variables: ['market_feed_token', 'absent'],
  })
  expect(airflow).toMatchObject({
    connections: {
      risk_db: { host: 'risk.example.com', password: 'risk-example-2d8e', extra: { sslmode: 'require' } },
      absent: null,
    },
    variables: { market_feed_token: 'mft-example-55b0c1', absent: null },
  })
  // The image lacks dag-factory, which the tenth DAG needs.
  expect([airflow.dags.length, Object.keys(airflow.broken)]).toEqual([9, ['research/watchlist.py']])
})

it('runs a service with only its own environment, user, mounts and host names', async ({ skip }) => {
  skip(problem !== undefined, problem)
  const folder = project({
    '.env': 'USED=1\nUNUSED=2\n',
    'dags/a.py': '',
    'private.txt': 'private',
    'stack.yaml': `
services:
  app:
    image: apache/airflow:3.3.2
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
