/** Installs the wheel on hosts that have Node but no npm, and follows the quickstart and the single-server guide there. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { HOST_WHEEL_FOLDER } from '../../scripts/wheel.mjs'
import { agree, blocksIn, follow, pagePart } from './guide.helper.ts'
import { newSite, NO_HOSTS, POSTGRES_PASSWORD } from './hosts.helper.ts'
import { FIRST_LOGIN, firstLogin, lookUpLogin, prepareHub, RENEWAL, statusOn } from './production.helper.ts'

const UNABLE =
  NO_HOSTS ?? (existsSync(HOST_WHEEL_FOLDER) ? undefined : 'needs the wheel that `npm test -- containers` builds')
const ROOT = { user: 'root' }
const PATIENT = { timeout: 180_000, interval: 2000 }
const WITHOUT_PLENUM = 'rm /usr/local/bin/{npm,plenum}; chmod -R a+rX /wheels'
const IN_HOME = 'python3 -m venv ~/tool; ~/tool/bin/pip install /wheels/plenum_cli-*.whl'

let site, laptop, server, airflow, database

beforeEach(({ skip }) => skip(UNABLE !== undefined, UNABLE))
beforeAll(async () => {
  if (UNABLE !== undefined) return
  site = newSite()
  const hosts = await site.start({ laptop: ['operator'], vault: ['openbao'], airflow: ['airflow'], db: ['postgres'] })
  ;[laptop, server, airflow, database] = hosts
  for (const host of hosts) {
    execFileSync('docker', ['cp', HOST_WHEEL_FOLDER, `${host.container}:/wheels`])
    await host.run(WITHOUT_PLENUM, ROOT)
  }
})
afterAll(() => site?.remove())

it('takes an ordinary user through the quickstart', async () => {
  const user = 'airflow'
  const blocks = blocksIn(pagePart('start/quickstart.md', { from: '## 2. Create a hub', to: '## Next steps' }))
  const textOf = (wanted) => blocks.flatMap(({ language, text }) => (language === wanted ? text : [])).join('')
  await database.run(`${IN_HOME}; ln -s ~/tool/bin/plenum ~/.local/bin/`, { user })
  await database.run('mkdir -p shop/dags; cat >shop/dags/hello.py', { user, stdin: textOf('python') })
  const fields = {
    'Connection type': 'postgres',
    Host: database.name,
    Port: '5432',
    Database: 'postgres',
    Login: 'postgres',
    Password: POSTGRES_PASSWORD,
  }
  const answer = (shown) => {
    if (shown.includes('Airflow is ready')) return '\x03'
    const [, question = ''] = /◆ +(.*)\n[^◇]*$/.exec(shown) ?? []
    const name = Object.keys(fields).find((one) => question.startsWith(one))
    return name === undefined ? agree(shown) : `${fields[name]}\r`
  }
  const setUp = 'cd shop; export PATH=~/.local/bin:$PATH AIRFLOW__CORE__PARALLELISM=1'
  const shown = await database.type(`${setUp}\n${textOf('sh')}`, answer, user)
  expect(shown).toMatch(/ok +warehouse[^]*connected as postgres[^]*Airflow is ready[^]*no problems/)
  expect(shown).not.toContain(POSTGRES_PASSWORD)
})

it("refuses to install a server from a Plenum in root's home", async () => {
  await server.run(`${IN_HOME}; ln -s ~/tool/bin/plenum /usr/local/bin/; plenum --version`)
  expect(await server.attempt('plenum server install --yes')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('a service cannot start Plenum'),
  })
  await server.run('test ! -e /etc/plenum')
})

it('runs the units of a single server, also after a reboot', async () => {
  const [install] = blocksIn(pagePart('start/install.md', { from: '### Plenum on a server' }))
  for (const host of [laptop, server, airflow]) await host.run(`cd /wheels\n${install.text}`, ROOT)
  await prepareHub(laptop, database, { every: '90d' })
  const guide = blocksIn(pagePart('operate/single-server.md', { to: '## Maintain the server' }))
  await follow(laptop, guide, { answer: firstLogin })

  await server.reboot()
  await expect.poll(() => statusOn(laptop), PATIENT).toMatchObject({ status: 0 })
  await airflow.run(`systemctl start ${RENEWAL}.service`)
  expect(await lookUpLogin(airflow)).toEqual(FIRST_LOGIN)
  for (const host of [server, airflow]) expect((await host.run('systemctl --failed --no-legend')).stdout).toBe('')
})
