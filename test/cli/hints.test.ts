/**
 * Checks that the commands suggested by error messages work when copied verbatim. Each test causes one problem,
 * extracts the commands from the message, runs them, and expects the problem to be fixed.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sensitive, staticToken, VaultClient } from '../../src/vault/index.ts'
import { newPlace, type Place, plenum, UP, usePlaces, work } from '../support/hub-place.helper.ts'
import { launchServer, stopServers } from '../support/plenum-server.helper.ts'

usePlaces()

let address: string
let root: VaultClient
beforeAll(async () => {
  const flags = ['--dev', '--dev-root-token-id=root', '--port=0']
  ;({ address } = await launchServer(flags, { folder: work, until: /^Root Token: .*$/m }))
  root = new VaultClient({ address, tokens: staticToken(sensitive('root')) })
})
afterAll(async () => {
  await root.close()
  await stopServers()
})

let hubs = 0
/** Creates a hub whose `staging` environment has its own mount on the shared test server. */
function newHub(variables: string): Place & { readonly name: string } {
  const place = newPlace()
  hubs += 1
  const name = `hints-${hubs}`
  write(place, name, variables)
  return { ...place, name }
}

/** Writes plenum.yaml. Each hub gets its own mount on the shared server. */
function write(place: Place, name: string, variables: string): void {
  writeFileSync(
    join(place.hub, 'plenum.yaml'),
    `version: 1
hub: ${name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${name} }
environments:
  dev: { vault: embedded }
  staging: { vault: { address: "${address}" } }
projects:
  trading:
    variables:
      ${variables}
`,
  )
}

const TOKEN = { env: { VAULT_TOKEN: 'root' } }

/** Extracts the `plenum` commands from a message. */
function commandsIn(text: string): string[][] {
  return [...text.matchAll(/`plenum ([^`]+)`/g)].map(([, call = '']) => call.split(' '))
}

/** Runs the commands in order. Adds `--yes` and a free port, in place of a user's confirmation and choice of port. */
async function follow(place: Place, commands: readonly (readonly string[])[], how = {}): Promise<void> {
  expect(commands).not.toEqual([])
  for (const [command = '', ...rest] of commands) {
    const more =
      { up: ['--port', '0', '--detach', '--yes'], restore: ['--yes'], apply: ['--yes'], import: ['--yes'] }[command] ??
      []
    const { status, stderr } = await plenum(place, [command, ...rest, ...more], how)
    expect(status, `plenum ${command} ${rest.join(' ')}\n${stderr}`).toBe(0)
  }
}

async function withEmbedded(place: Place, work: () => Promise<void>): Promise<void> {
  const { status, stderr } = await plenum(place, ['up', '--port', '0', '--detach'])
  expect(status === 0 || /external|asked for/.test(stderr), stderr).toBe(true)
  try {
    await work()
  } finally {
    await plenum(place, ['down', '-q'])
  }
}

describe('an external entry that is missing from Vault', () => {
  const declared = 'team_key: { external: true }\n      team_day: monday'

  it('is never reported with a hint to run apply', async () => {
    const place = newHub(declared)
    await withEmbedded(place, async () => {
      for (const command of ['plan', 'verify', 'up']) {
        const { stdout, stderr } = await plenum(place, [command])
        expect(stdout + stderr).toContain('`plenum add')
        expect(stdout + stderr).not.toMatch(/`plenum apply/)
      }
    })
  })

  it('is fixed by importing it from another Vault or its source, or by changing its declaration', async () => {
    const place = newHub(declared)
    const theirs = `${place.name}-theirs`
    await root.request('POST', `sys/mounts/${theirs}`, { body: { type: 'kv', options: { version: '2' } } })
    await root.request('POST', `${theirs}/data/airflow/variables/team_key`, { body: { data: { value: 'of-theirs' } } })
    await withEmbedded(place, async () => {
      writeFileSync(join(place.hub, 'token'), 'root', { mode: 0o600 })
      writeFileSync(join(place.hub, 'team.env'), 'AIRFLOW_VAR_TEAM_KEY=mine\n')
      await follow(place, [
        [
          'import',
          'vault',
          '--from-address',
          address,
          '--from-token-file',
          'token',
          '--mount',
          theirs,
          '--prefix',
          'airflow',
        ],
      ])
      expect((await plenum(place, ['verify'])).status).toBe(0)
      await follow(place, [['import', 'env-file', 'team.env']])
      expect((await plenum(place, ['verify'])).status).toBe(0)
    })
    for (const folder of [place.data, place.run]) rmSync(folder, { recursive: true })
    write(place, place.name, 'team_key: { env: TEAM_KEY }')
    const own = { env: { TEAM_KEY: 'mine' } }
    expect(await plenum(place, [...UP, '--detach'], own)).toMatchObject({ status: 0, stderr: '' })
    expect((await plenum(place, ['down', '-q'])).status).toBe(0)
  })
})

describe('in an environment other than dev', () => {
  const staging = ['verify', '-e', 'staging']

  async function broken(breakIt: (name: string) => Promise<unknown>): Promise<[Place, string]> {
    const place = newHub('team_day: monday')
    expect(await plenum(place, ['up', '-e', 'staging', '--yes', '-q'], TOKEN)).toMatchObject({ status: 0, stderr: '' })
    expect((await plenum(place, ['credentials', 'renew', 'airflow', '-e', 'staging'], TOKEN)).status).toBe(0)
    await breakIt(place.name)
    const { status, stdout } = await plenum(place, staging, TOKEN)
    expect(status).toBe(1)
    return [place, stdout]
  }

  it.each<[string, (name: string) => Promise<unknown>]>([
    ['a deleted variable', (name) => root.request('DELETE', `${name}/data/airflow/variables/team_day`)],
    [
      'a variable in a format that Airflow cannot read',
      (name) => root.request('POST', `${name}/data/airflow/variables/team_day`, { body: { data: { val: 'monday' } } }),
    ],
    ['a deleted role', (name) => root.request('DELETE', `auth/approle/role/plenum-${name}-airflow`)],
  ])('%s is fixed by the command that the message suggests', async (_, breakIt) => {
    const [place, said] = await broken(breakIt)
    await follow(place, commandsIn(said), TOKEN)
    expect((await plenum(place, staging, TOKEN)).status).toBe(0)
  })

  it.each<[string, (name: string) => Promise<unknown>]>([
    [
      'a policy that was overwritten outside Plenum',
      (name) => root.request('POST', `sys/policies/acl/plenum-${name}-airflow`, { body: { policy: '# theirs' } }),
    ],
    [
      'a role that lost its policy',
      (name) =>
        root.request('POST', `auth/approle/role/plenum-${name}-airflow`, { body: { token_policies: 'default' } }),
    ],
  ])('%s is fixed with --overwrite, as the message suggests', async (_, breakIt) => {
    const [place, said] = await broken(breakIt)
    expect(said).toContain('add --overwrite')
    const [apply = []] = commandsIn(said)
    await follow(place, [[...apply, '--overwrite']], TOKEN)
    expect((await plenum(place, staging, TOKEN)).status).toBe(0)
  })

  it('the hint also works from another folder, and with --json', async () => {
    const place = newHub('team_day: monday')
    const elsewhere = { ...place, hub: work }
    const args = ['verify', '--hub', place.hub, '-e', 'staging', '--json']
    const { stdout } = await plenum(elsewhere, args, TOKEN)
    const { hint } = JSON.parse(stdout).checks.find(({ code }) => code === 'role-secret-id')
    await follow(elsewhere, [['apply', '--hub', place.hub, '-e', 'staging'], ...commandsIn(hint).slice(1, 2)], TOKEN)
    expect((await plenum(elsewhere, args, TOKEN)).status).toBe(0)
  })
})

describe('on the embedded server', () => {
  it('the hint says to unset a VAULT_ADDR that points to another Vault', async () => {
    const place = newHub('team_day: monday')
    await withEmbedded(place, async () => {
      const elsewhere = { env: { VAULT_ADDR: address, VAULT_TOKEN: 'root' } }
      const { stdout, stderr, status } = await plenum(place, ['verify'], elsewhere)
      expect([status, stdout]).toEqual([2, ''])
      expect(stderr).toMatch(
        /VAULT_ADDR points to a Vault that does not belong to environment dev.*\n +unset VAULT_ADDR/,
      )
      expect((await plenum(place, ['verify'])).status).toBe(0)
    })
  })

  it('a restart reissues lost operator credentials', async () => {
    const place = newHub('team_day: monday')
    await withEmbedded(place, async () => {
      rmSync(join(place.home, 'config/plenum/credentials'), { recursive: true })
      const { stderr } = await plenum(place, ['plan'])
      await follow(place, commandsIn(stderr))
      expect((await plenum(place, ['plan'])).status).toBe(0)
    })
  })

  it('a restart lets the operator read a newly referenced path', async () => {
    const place = newHub('team_day: monday')
    await withEmbedded(place, async () => {
      write(place, place.name, 'team_day: { vault: { path: elsewhere/day, field: name } }')
      const { stderr } = await plenum(place, ['plan'])
      expect(stderr).toContain('[vault-denied]')
      const [down = [], up = []] = commandsIn(stderr)
      await follow(place, [down])
      await plenum(place, [...up, '--port', '0', '--detach'])
      expect((await plenum(place, ['plan'])).stdout).toContain('which does not exist in Vault')
    })
  })
})

describe('a command that is printed while working on staging', () => {
  it('names the environment that it is meant for', async () => {
    const place = newHub('day: monday')
    const staging = (...args: string[]) => plenum(place, [...args, '-e', 'staging'], { ...TOKEN, input: 'of-staging' })
    expect((await staging('apply', '--yes')).status).toBe(0)
    const { stdout, stderr } = await staging('add', 'env', 'API_KEY', '--yes')
    const commands = commandsIn(stdout + stderr)
    expect(commands).toContainEqual(['remove', 'API_KEY', '-e', 'staging'])
    expect(commands.filter((words) => !words.includes('-e'))).toEqual([])
    const inDev = await plenum(place, ['add', 'env', 'OTHER_KEY', '--yes', '-e', 'dev'], { input: 'of-dev' })
    expect(commandsIn(inDev.stdout + inDev.stderr)).toContainEqual(['set', 'OTHER_KEY', '-e', 'staging'])
  })

  it("is not changed if it is part of the user's own text", async () => {
    const place = newHub('day: monday')
    const { status, stderr } = await plenum(
      place,
      ['show', '`plenum logout`', '-e', 'staging', '--hub', place.hub],
      TOKEN,
    )
    expect(status).toBe(1)
    expect(stderr).toContain('`plenum logout`')
    expect(stderr).not.toContain('`plenum logout -e')
    expect(stderr).toContain(`-e staging --hub ${place.hub}\``)
  })
})
