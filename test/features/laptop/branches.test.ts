/** Git branches and worktrees that share a developer's own store. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runPlenum } from '../../support/plenum.helper.ts'

const MAIN = `
  shop:
    connections:
      db: { conn_type: http, host: main, extra: { api_key: { literal: first-Zq81xT } } }
    variables: { shift: night, moved: here }
    secrets:
      app: { key: { generate: {} } }`
const FEATURE = `
  shop:
    connections:
      db: { conn_type: http, host: feature, extra: { api_key: { literal: second-Lp04vB }, token: { generate: {} } } }
      api: { conn_type: http, password: { generate: {} } }
    variables: { shift: day }
    secrets:
      app: { key: { generate: {} }, APP_TOKEN: { generate: {} } }
    env_vars:
      APP_TOKEN: { secret: app }
      API_PASSWORD: { connection: api, field: password }
  mill:
    variables: { grain: rye, moved: here }`
const UP = 'up --detach --port 0'
const RUN = 'run --project shop -- true'
const PRINT = 'exec --project shop -- printenv APP_TOKEN API_PASSWORD'

/** Creates a repository in which `feature` is checked out, one commit ahead of `main`. */
function laptop({ teams = ['together', 'together'], environment = 'dev' } = {}) {
  const home = mkdtempSync(join(tmpdir(), 'plenum-branches-'))
  const folder = join(home, 'hub')
  mkdirSync(folder)
  const git = (command: string) =>
    execFileSync('git', `-c user.name=Ada -c user.email=ada@example.invalid ${command}`.split(' '), {
      cwd: folder,
      stdio: 'pipe',
    })
  for (const [index, projects] of [MAIN, FEATURE].entries()) {
    git(index === 0 ? 'init -b main' : 'checkout -b feature')
    writeFileSync(
      join(folder, 'plenum.yaml'),
      `version: 1\nhub: farm\nstore: farm\nteams: ${teams[index]}\nairflow: { version: "3.3", provider: "4.8" }
environments: { ${environment}: { vault: embedded } }\nprojects:${projects}\n`,
    )
    git('add plenum.yaml')
    git('commit -m declare')
  }
  const plenum = async (command: string, options = {}) => {
    const ran = await runPlenum(['-e', environment, ...command.split(' ')], {
      cwd: folder,
      env: { HOME: home },
      ...options,
    })
    return { ...ran, all: ran.stdout + ran.stderr }
  }
  const quietly = async (command: string, options = {}) => {
    const { status, stdout, all } = await plenum(command, options)
    expect(status, `${command}: ${all}`).toBe(0)
    expect(all, command).not.toMatch(/warning|no longer|not declared|plenum apply|--overwrite/)
    return stdout
  }
  onTestFinished(async () => {
    await plenum('down')
    rmSync(home, { recursive: true })
  })
  return { home, git, plenum, quietly }
}

it.each([
  [UP, 'together', 'together'],
  [RUN, 'together', 'together'],
  ['exec --project shop -- true', 'together', 'together'],
  [UP, 'apart', 'apart'],
  [UP, 'together', 'apart'],
])('runs any branch after any other with `%s` (teams: %s, %s)', async (start, ...teams) => {
  const { git, quietly } = laptop({ teams })
  const generated = new Set<string>()
  for (const branch of ['feature', 'main', 'feature', 'main']) {
    git(`checkout ${branch}`)
    for (const command of [start, 'status', 'list', ...(start === UP ? ['verify'] : [])]) await quietly(command)
    const shown = await quietly('show db')
    expect(shown).toContain(branch)
    expect(shown).toMatch(/^ +extra.token/m)
    if (branch === 'feature') generated.add(await quietly(PRINT))
  }
  expect(generated.size).toBe(1)
})

it("keeps another worktree's access, also through `set` and `add`", async () => {
  const { home, git, plenum, quietly } = laptop()
  const other = { cwd: join(home, 'other') }
  await quietly(UP)
  const before = await quietly(PRINT)
  git('worktree add ../other main')
  await plenum('init --trust', other)
  for (const command of [UP, 'set db host --yes', 'add variable more --yes', 'status'])
    await quietly(command, { ...other, input: 'changed' })
  // That policy names each project's index, which a local Vault's listing does not need.
  expect((await plenum('plan')).all).not.toMatch(/policy(?! +plenum-farm-airflow-page)|role|token/)
  expect(await quietly(PRINT)).toBe(before)
  await quietly(UP)
  expect(await quietly('show db')).toContain('feature')
})

it('applies another branch for `exec` while the server is running', async () => {
  const { git, quietly } = laptop()
  git('checkout main')
  await quietly(UP)
  git('checkout feature')
  expect(await quietly(PRINT)).toMatch(/^.+\n.+\n$/)
})

it('deletes what is not declared only with `apply`, which asks', async () => {
  const { git, plenum, quietly } = laptop()
  await quietly(RUN)
  git('checkout main')
  expect((await plenum('apply')).status).toBe(2)
  expect((await plenum('apply --yes')).status).toBe(0)
  expect(await quietly('list')).not.toContain('grain')
  expect(await quietly('show db')).not.toMatch(/^ +extra.token/m)
})

it('does not bring back a secret that was replaced by hand', async () => {
  const { git, plenum, quietly } = laptop()
  git('checkout main')
  await quietly(RUN)
  const set = await plenum('set db extra.api_key --yes', { input: 'third-Hy72mK' })
  expect(set.status, set.all).toBe(0)
  git('checkout -f main')
  expect((await plenum(RUN)).all).toContain('api_key would revert')
})

it('keeps a revocation, and the revoked value out', async () => {
  const { git, plenum, quietly } = laptop()
  await quietly(UP)
  for (const id of ['api', 'db']) await plenum(`revoke connection:${id} --yes`)
  git('checkout main')
  await plenum(UP)
  git('checkout feature')
  expect((await plenum(UP)).all).toMatch(/api_key would revert to (the|a) revoked value/)
  expect((await plenum(PRINT)).status).not.toBe(0)
})

it.each([
  ['is not for development', 'prod', 'list'],
  ['has users', 'dev', 'people add ada --role edit --all-projects --yes'],
])('guards an embedded store that %s', async (_, environment, command) => {
  const { git, plenum } = laptop({ environment })
  for (const one of [UP, command]) {
    const { status, all } = await plenum(one)
    expect(status, all).toBe(0)
  }
  git('checkout main')
  expect((await plenum('list')).all).toContain('not declared')
  expect(await plenum(UP)).toMatchObject({ status: 1, all: expect.stringContaining('this checkout lacks commit') })
})

it("renames an entry in a teammate's store, and back for an older branch", async () => {
  const { home, git, plenum, quietly } = laptop()
  const author = { env: { HOME: join(home, 'author') } }
  mkdirSync(author.env.HOME)
  await quietly(RUN, author)
  for (const names of ['api gateway', 'APP_TOKEN SHOP_TOKEN', 'secret:shop/app service'])
    expect(await plenum(`rename ${names} --yes`, author)).toMatchObject({ status: 0 })
  git('checkout -b renamed')
  git('commit -am rename')
  git('checkout feature')
  git('clean -fdx')

  await quietly(UP)
  const before = await quietly(PRINT)
  for (const [branch, name] of [
    ['renamed', 'SHOP_TOKEN'],
    ['feature', 'APP_TOKEN'],
    ['renamed', 'SHOP_TOKEN'],
  ]) {
    git(`checkout ${branch}`)
    await quietly(UP)
    expect(await quietly(PRINT.replace('APP_TOKEN', name)), branch).toBe(before)
  }
})
