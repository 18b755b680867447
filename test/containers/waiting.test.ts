/** An ordinary user adopts a project that `airflow-init` has taken over, and starts it without the Vault service. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { SMALL } from '../support/adopt.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

const IMAGE = 'apache/airflow:3.4.1'
const FILES = {
  ...SMALL,
  // Adopt adds the provider to these requirements, so it needs access to `dags`.
  'dags/pit.py': `${SMALL['dags/pit.py']}
@task.virtualenv(requirements=["apache-airflow"], system_site_packages=False)
def own():
    pass
`,
  'config/airflow.cfg': '[secrets]\nbackend = other.Backend\n',
  // With VAULT_TOKEN, Airflow would start even without kwargs.
  'compose.yaml': `services:
  scheduler:
    image: ${IMAGE}
    command: bash -c 'python -c "import airflow.configuration" && echo started; sleep infinity; airflow scheduler'
    env_file: .env
    environment: { CONNECTION_CHECK_MAX_COUNT: "0", VAULT_TOKEN: "" }
    volumes: [./dags:/opt/airflow/dags, ./config:/opt/airflow/config]
`,
}
const ADOPT = 'plenum adopt --yes --skip database --skip proof'
const KWARGS = '.plenum/credentials/dev/airflow/container/backend_kwargs.json'

function createUser(): User {
  const source = mkdtempSync(join(tmpdir(), 'plenum-waiting-'))
  for (const folder of ['dags', 'config']) mkdirSync(join(source, folder))
  for (const [path, text] of Object.entries(FILES)) writeFileSync(join(source, path), text)
  const user = userWith(source, `waiting-${process.pid}`)
  rmSync(source, { recursive: true })
  return user
}

it('changes nothing without access, and holds Airflow back until its login works', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const { run, remove, uid } = createUser()
  const asRoot = (line: string) =>
    run(`docker run --rm --network none -u 0 -v "$PWD:/p" -w /p --entrypoint sh ${IMAGE} -ec '${line}'`)
  onTestFinished(async () => {
    await asRoot(`chown -R ${uid} .`)
    await remove()
  })
  const output = async (line: string): Promise<string> => (await run(`${line} 2>&1 || echo "status $?"`)).stdout
  const state = (): Promise<string> => output('ls -A; cat .env compose.yaml dags/*')
  const logs = (): Promise<string> => output('docker compose logs scheduler')
  const slowly = { timeout: 180_000, interval: 1000 }

  await asRoot('chown -R 50000:0 dags config; chmod 600 config/*; chmod 755 dags')
  expect(await output(`${ADOPT} --dry-run`)).toContain('another secret store')
  await asRoot('echo "[secrets]" >config/airflow.cfg')
  const original = await state()
  expect(await output(`${ADOPT} --dry-run`)).toMatch(/adopt-no-access[^]*status 1/)
  const [, fix] = /`sudo (.+)`/.exec(await output(ADOPT))
  expect([await state(), fix.includes('config')]).toEqual([original, false])
  await asRoot(fix)
  await run(ADOPT)
  const adopted = await state()
  expect(await output('chmod a-w dags; plenum adopt --undo --yes')).toMatch(/adopt-no-access[^]*status 1/)
  expect(await state()).toBe(adopted)

  await run('chmod u+w dags; plenum up; docker compose create scheduler; plenum down')
  // Like a restart policy, this ignores depends_on.
  await run('docker start $(docker compose ps -aq scheduler)')
  await expect.poll(logs, slowly).toContain('plenum up')
  const healthCheck = await output('docker compose exec -T scheduler airflow version')
  expect(healthCheck).toMatch(/VaultError.*plenum up[^]*status 1/)
  expect(await logs()).not.toContain('started')
  await run('plenum up; docker compose up -d --wait')
  await expect.poll(logs, slowly).toContain('started')

  const kwargs = (flags = ''): Promise<string> =>
    output(`docker compose exec -T ${flags} scheduler sh -c '$AIRFLOW__SECRETS__BACKEND_KWARGS_CMD'`)
  expect((await kwargs('-e HTTPS_PROXY=http://127.0.0.1:9')).includes('secret_id')).toBe(true)
  // More rejected logins than a lockout allows.
  await run(`sed -i 's/"secret_id": "/&kanary/' ${KWARGS}`)
  for (const text of await Promise.all(Array.from({ length: 6 }, () => kwargs())))
    expect([text.includes('rejected'), text.includes('kanary')]).toEqual([true, false])
  await run(`sed -i s/kanary// ${KWARGS}`)
  expect((await kwargs()).includes('secret_id')).toBe(true)
})
