/** The same commands give the same results for everything that has a name, on each kind of local Vault. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { pythonOf } from '../airflow/airflow.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

const PLENUM = join(import.meta.dirname, '../../bin/plenum.js')
const DAG = `mkdir dags; echo 'from airflow.sdk import DAG' >dags/empty.py; echo 'apache-airflow==3.4.*' >requirements.txt`
const COMPOSE = `printf 'services:\\n  scheduler:\\n    image: apache/airflow:3.4.1\\n    entrypoint: [sh, -c, sleep 600]\\n    init: true\\n    command: scheduler\\n  cache:\\n    image: redis\\n' >compose.yaml`

const VAULTS = [
  { vault: 'embedded, from init', create: 'plenum init', kind: 'embedded' },
  {
    vault: 'embedded, from adopt',
    prepare: `echo AIRFLOW_VAR_OLD_TOKEN=made-up-7Hq2LmZp94 | tee old.env >.env
      node "$0" adopt --yes --skip proof --skip database; rm -r .plenum`,
    create: 'plenum up --from old.env',
    kind: 'embedded',
  },
  { vault: 'the service', create: `${COMPOSE}; plenum init --yes`, kind: 'service' },
]

const ITEMS = [
  {
    add: 'add connection stock --type postgres --host db --login app --password-stdin',
    name: 'stock',
    field: 'password',
    serve: 'export dotenv stock',
  },
  { add: 'add variable till_token', name: 'till_token', serve: 'export dotenv till_token' },
  { add: 'add secret card --field key', field: 'key', serve: 'exec -- printenv CARD_KEY' },
  { add: 'add env MAIL_KEY', name: 'MAIL_KEY', serve: 'exec -- printenv MAIL_KEY' },
  { add: 'set TILL_KEY', name: 'TILL_KEY', serve: 'run -- printenv TILL_KEY' },
]

beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))

describe.each(VAULTS)('$vault', ({ prepare = 'true', create, kind }) => {
  let user: User

  /** A healthy set-up gives no warning, and no message has a value. */
  async function plenum(line: string, input = '') {
    const { stdout, stderr } = await user.run(`echo ${input} | plenum ${line}`)
    expect(stderr, line).not.toMatch(/warning|^ *!|planted/m)
    return stdout
  }
  const failedStatus = async () => (await user.run('! plenum status')).stdout
  const json = async (line: string) => JSON.parse(await plenum(`${line} --json`))

  beforeAll(async () => {
    if (NO_COMPOSE !== undefined) return
    // Adopt needs Airflow on PATH, and the user may not be able to read that virtualenv.
    const home = mkdtempSync(join(tmpdir(), 'plenum-author-'))
    const [cwd, env] = [join(home, 'shop'), { HOME: home, PATH: `${process.env['PATH']}:${dirname(pythonOf('3.4'))}` }]
    mkdirSync(cwd)
    execFileSync('sh', ['-ec', `git init -q; echo '*.env' >.gitignore; ${DAG}; ${prepare}`, PLENUM], {
      cwd,
      env,
      stdio: 'pipe',
    })
    user = userWith(cwd, `plenum-test-${randomBytes(4).toString('hex')}`)
    rmSync(home, { recursive: true })
    await user.run(`${create}; grep 'vault: ${kind}' plenum.yaml`)
  })

  afterAll(() => user?.remove())

  it.each(ITEMS)('$add', async ({ add, field = '', serve, ...item }) => {
    await plenum('down')
    const { id, version } = JSON.parse(await plenum(`${add} --yes --json`, 'planted-one'))
    const name = item.name ?? id
    expect(await plenum(serve)).toContain('planted-one')

    await plenum(`set ${name} ${field} --yes`, 'planted-two')
    await plenum('down')
    expect(await plenum(serve)).toContain('planted-two')
    expect(await plenum(`show ${name} --reveal ${field}`)).toBe('planted-two\n')
    for (const line of ['list', `show ${name}`, ...(name.includes('/') ? [] : [`why ${name}`])]) {
      const text = await plenum(line)
      expect([line, text.includes(name), text.includes('planted')]).toEqual([line, true, false])
    }
    expect((await json(`history ${name}`)).versions.map((one) => one.version)).toEqual([version + 1, version])

    await plenum(`restore ${name} ${version} --yes`)
    const { undo } = await json(`remove ${name} --yes`)
    expect(await plenum('list')).not.toContain(name)
    await expect(user.run(`plenum ${serve}`)).rejects.toMatchObject({ stdout: '' })
    await user.run(`${undo} --yes`)
    expect(await plenum(serve)).toContain('planted-one')

    const status = await plenum('status')
    expect(status).toContain('no problems')
    expect(status.trimEnd().split('\n').length).toBeLessThanOrEqual(3)
  })

  it.each([
    { serve: 'export dotenv', add: 'add variable', to: 'gate_token' },
    { serve: 'run -- printenv', add: 'set', to: 'GATE_KEY' },
  ])('finds, renames and revokes $to alone', async ({ serve, add, to }) => {
    const name = `${to}_1`
    await plenum(`${add} ${name} --yes`, `planted-${to}`)
    await plenum(`rename ${name} ${to} --yes`)
    expect(await plenum(`${serve} ${to}`)).toContain(`planted-${to}`)
    await expect(user.run(`plenum ${serve} ${name}`)).rejects.toMatchObject({ stdout: '' })
    expect((await json(`uses ${to}`)).entries).toMatchObject([{ id: to, state: 'unused' }])

    await user.run(`plenum revoke ${to} --yes`)
    await expect(user.run(`plenum why ${to}`)).rejects.toMatchObject({ stdout: expect.stringContaining(to) })
    expect((await user.run('plenum run -- env')).stdout).toMatch(/^TILL_KEY=planted-one$/m)
    expect((await user.run('plenum run -- env')).stdout).not.toContain(`planted-${to}`)
    await user.run(`echo planted-new | plenum set ${to} --yes`)
    await user.run(`plenum revoke ${to} --lift --yes`)
    expect(await plenum('status')).toContain('no problems')
    await plenum(`remove ${to} --yes`)
  })

  it("fills a teammate's clone from an export", async () => {
    const card = (await json('list card')).entries[0].id
    const { stdout } = await user.run(`
      plenum export dotenv --out ~/values.env; echo ${card.toUpperCase().replaceAll(/\W/g, '_')}_KEY=planted-card >>~/values.env; plenum down
      git add -A; git -c user.name=test -c user.email=test@example.com commit -qm hub
      git clone -q . "$PWD-clone"; cd "$PWD-clone"
      export XDG_DATA_HOME=~/other/data XDG_CONFIG_HOME=~/other/config
      trap 'plenum down; [ ! -f compose.yaml ] || docker compose down -v' EXIT
      plenum up --from ~/values.env; plenum exec -- printenv TILL_KEY CARD_KEY; plenum status; git diff --exit-code`)
    expect(stdout).toMatch(/^planted-one\nplanted-card\n.*no problems/)
  })

  if (kind !== 'service') return

  it('gives another container its first variable, and names the line that its last one leaves behind', async () => {
    await plenum('add env CACHE_KEY --to cache --yes', 'planted-cache')
    expect((await user.run('docker compose config cache')).stdout).toContain('CACHE_KEY: planted-cache')
    await plenum('add env SPARE_KEY --to cache --yes', 'planted-spare')
    await user.run('plenum revoke SPARE_KEY --yes')
    expect((await user.run('docker compose config cache')).stdout.match(/planted-\w+/g)).toEqual(['planted-cache'])
    await user.run('echo planted-next | plenum set SPARE_KEY --yes; plenum revoke SPARE_KEY --lift --yes')
    expect((await user.run('docker compose config cache')).stdout).toContain('SPARE_KEY: planted-next')
    await user.run('plenum remove SPARE_KEY --yes')
    await user.run('git -c user.name=test -c user.email=test@example.com commit -qam cache; git switch -qc tidy')
    expect((await user.run('plenum remove CACHE_KEY --yes')).stderr).toContain('remove that env_file')
    expect(await plenum('status')).toMatch(/1 warning[^]*remove that env_file/)
    expect((await json('status')).checks).toContainEqual(
      expect.objectContaining({ code: 'service-env', state: 'warning' }),
    )
    expect((await user.run('docker compose config cache')).stdout).not.toContain('planted')
  })

  it('says that Airflow started before a change, until the printed restart', async () => {
    await user.run('docker compose up -d scheduler')
    expect(await plenum('status')).not.toContain('started before')
    await plenum('set TILL_KEY --yes', 'planted-three')
    const [, restart] = /started before TILL_KEY changed\n.*`(.*)`/.exec(await failedStatus())
    await user.run(restart)
    expect(await plenum('status')).not.toContain('started before')
  })

  it("says that Airflow started with another branch's list", async () => {
    await user.run(
      `cp plenum.yaml ~/branch.yaml; sed -i /TILL_KEY:/d plenum.yaml; plenum up; docker compose restart scheduler; plenum up`,
    )
    expect(await plenum('status')).not.toContain('started before')
    await user.run('cp ~/branch.yaml plenum.yaml; plenum up')
    expect(await failedStatus()).toContain('started before TILL_KEY changed')
    await user.run('docker compose restart scheduler')
  })

  it('notices a change whose record shortens the name', async () => {
    await plenum(`set ${'LONG_'.repeat(20)}KEY --yes`, 'planted-long')
    expect(await failedStatus()).toMatch(/started before \w+_KEY/)
  })
})
