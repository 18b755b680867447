/** Tests the references in a team's own file during a whole-hub run, which has access to the values of all teams. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type Ran, runPlenum } from '../../support/plenum.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const HOIST = 'hoist: { env: HOIST_KEY }'
const UNLISTED = 'barges: { file: barges.yaml }\ncranes: { file: cranes.yaml }'

class Quay extends TeamsHub {
  readonly env: Record<string, string | undefined> = { HOIST_KEY: 'of-cranes', REGION: 'north', BARGE_KEY: 'of-barges' }

  constructor(barges = 'day: monday', cranes = HOIST) {
    super()
    this.declare({ projects: UNLISTED }).variables('barges', barges).variables('cranes', cranes)
  }

  variables(project: string, variables: string): this {
    writeFileSync(join(this.folder, `${project}.yaml`), `owner: ${project}\nvariables: { ${variables} }\n`)
    return this
  }

  run(line: string, env: object = {}): Promise<Ran> {
    const home = { HOME: this.folder, XDG_CONFIG_HOME: join(this.folder, 'config') }
    return runPlenum(line.split(' '), {
      cwd: this.folder,
      env: { ...home, VAULT_TOKEN: this.target.token, ...this.env, ...env },
    })
  }

  async applied(line = 'apply --yes'): Promise<this> {
    const { status, stdout, stderr } = await this.run(line)
    assert.equal(status, 0, stdout + stderr)
    return this
  }

  /** Applies the whole hub, and returns the projects that were skipped. */
  async leftOut(env: object = {}): Promise<string[]> {
    const { status, stdout, stderr } = await this.run('apply --yes --json', env)
    const { plan, applied } = JSON.parse(stdout)
    assert.deepEqual([status, applied?.notDone], [1, []], stdout + stderr)
    return plan.leftOut
  }

  async value(path: string): Promise<unknown> {
    const data = await this.read(`variables/${path}`)
    return typeof data === 'number' ? data : (data as { value: string }).value
  }

  async put(path: string, data: object): Promise<void> {
    assert.equal((await this.target.request('POST', `${this.name}/data/${path}`, { body: { data } })).status, 200)
  }

  async credentials(role: string): Promise<{ role_id: string; secret_id: string }> {
    const path = `auth/approle/role/plenum-${this.name}-${role}`
    return {
      role_id: String(field(await this.target.request('GET', `${path}/role-id`), 'data', 'role_id')),
      secret_id: String(
        field(await this.target.request('POST', `${path}/secret-id`, { body: {} }), 'data', 'secret_id'),
      ),
    }
  }

  async as(role: string): Promise<{ VAULT_TOKEN: string }> {
    const login = await this.target.request('POST', 'auth/approle/login', {
      token: '',
      body: await this.credentials(role),
    })
    return { VAULT_TOKEN: String(field(login, 'auth', 'client_token')) }
  }

  async policy(role: string): Promise<unknown> {
    return field(await this.target.request('GET', `sys/policies/acl/plenum-${this.name}-${role}`), 'data', 'policy')
  }

  /** Deletes the applied catalogs, to simulate a Vault that was written by a release without them. */
  async asBeforeUpgrade(): Promise<void> {
    for (const team of ['barges', 'cranes'])
      await this.target.request('DELETE', `${this.name}/metadata/plenum/${this.name}/catalog/_applied/${team}`)
  }

  /**
   * Writes everything that the role of team barges may write, to make its reference to HOIST_KEY look already applied.
   */
  async forge(): Promise<void> {
    const entries = [{ kind: 'variable', id: 'mine', fields: { value: { kind: 'env', name: 'HOIST_KEY' } } }]
    await this.put(`plenum/${this.name}/catalog/barges`, { json: JSON.stringify({ format: 1, parts: 1, entries }) })
    await this.put('airflow/variables/barges/mine', { value: 'a guess' })
    const marks = { 'managed-by': 'plenum', hub: this.name, project: 'barges', 'plenum-version': '1' }
    await this.target.request('POST', `${this.name}/metadata/airflow/variables/barges/mine`, {
      body: { custom_metadata: marks },
    })
  }

  git(line: string): void {
    const env = { PATH: process.env['PATH'], HOME: this.folder }
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...line.split(' ')], {
      cwd: this.folder,
      env,
      stdio: 'pipe',
    })
  }

  commit(): this {
    for (const line of ['init -q -b main', 'add -A', 'commit -q --allow-empty -m change']) this.git(line)
    return this
  }
}

describe('without an allow list', () => {
  it.each([false, true])(
    'only the team with the new reference fails, whatever it forges (first run after upgrade: %s)',
    async (isFirst) => {
      const quay = await new Quay().applied()
      if (isFirst) await quay.asBeforeUpgrade()
      await quay.forge()
      quay.variables('barges', 'mine: { env: HOIST_KEY }')
      // The second run shows that a rejected reference is not recorded as applied.
      for (const HOIST_KEY of ['changed', 'changed again']) {
        expect(await quay.leftOut({ ...(await quay.as('ci')), HOIST_KEY })).toEqual(['barges'])
        expect([await quay.value('cranes/hoist'), await quay.value('barges/mine')]).toEqual([HOIST_KEY, 'a guess'])
      }
    },
  )

  it('two teams keep a variable that both already used, even if its value changes with the upgrade', async () => {
    const quay = new Quay('b: { env: REGION }', 'c: { env: REGION }')
    await quay.declare({ projects: UNLISTED.replaceAll(' }', ', allow: { env: [REGION] } }') }).applied()
    await quay.declare({ projects: UNLISTED }).asBeforeUpgrade()
    for (const REGION of ['south', 'east']) {
      const { status, stderr } = await quay.run('apply --yes', { REGION })
      expect([status, await quay.value('barges/b'), await quay.value('cranes/c')]).toEqual([0, REGION, REGION])
      expect(stderr.match(/no `allow` list: barges, cranes/g)).toHaveLength(1)
    }
  })

  it('a reference that was applied with --project takes precedence over a new one', async () => {
    const quay = await new Quay().applied()
    await quay.variables('barges', 'mine: { env: BARGE_KEY }').applied('apply --yes --project barges')
    quay.variables('cranes', `${HOIST}, taken: { env: BARGE_KEY }`)
    expect(await quay.leftOut()).toEqual(['cranes'])
  })

  it("the operator's per-project commands reject another team's reference, but the team can use its own", async () => {
    const quay = await new Quay().applied()
    writeFileSync(
      join(quay.folder, 'barges.yaml'),
      'owner: b\nconnections: { mine: { conn_type: http, password: { env: HOIST_KEY } } }',
    )
    for (const line of ['apply --yes --project barges', 'set mine host --from-file barges.yaml --yes']) {
      const { status, stderr } = await quay.run(line)
      expect([status, stderr]).toEqual([1, expect.stringContaining('$HOIST_KEY, which is also used by project cranes')])
    }
    const own = await quay.run('apply --yes --project barges', { ...(await quay.as('ci-barges')), HOIST_KEY: 'own' })
    expect([own.status, await quay.read('connections/barges/mine')]).toMatchObject([0, { password: 'own' }])
  })

  it("promote also rejects another team's reference", async () => {
    const quay = await new Quay().applied()
    const file = join(quay.folder, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace('environments:', '$&\n  local: { vault: embedded }'))
    onTestFinished(async () => void (await quay.run('down -e local')))
    await quay.variables('barges', 'mine: x').applied('up --detach --port 0 -e local')
    quay.variables('barges', 'mine: { env: HOIST_KEY }')
    const { status, stderr } = await quay.run('promote --from local --to dev --yes')
    expect([status, stderr]).toEqual([1, expect.stringContaining('also used by project cranes')])
    expect(await quay.value('barges/mine')).toBe(404)
  })

  it("an applied file cannot be replaced with a symlink to another team's file", async () => {
    const quay = new Quay('mine: { file: b.txt }', 'hoist: { file: c.txt }')
    for (const name of ['b', 'c']) writeFileSync(join(quay.folder, `${name}.txt`), name)
    await quay.applied()
    rmSync(join(quay.folder, 'b.txt'))
    symlinkSync('c.txt', join(quay.folder, 'b.txt'))
    expect([await quay.leftOut(), await quay.value('barges/mine')]).toEqual([['barges'], 'b'])
  })

  it("another team's Vault path is neither copied to the team's folder nor added to its policy", async () => {
    const copied = '{ vault: { path: company/db, field: password } }'
    const quay = await new Quay().applied()
    await quay.put('company/db', { password: 'of-cranes' })
    await quay.variables('cranes', `db: ${copied}`).applied()
    quay.variables('barges', `mine: ${copied}`)
    expect([await quay.leftOut(), await quay.value('barges/mine')]).toEqual([['barges'], 404])
    expect(await quay.policy('ci-barges')).not.toContain('company/db')
  })
})

describe("one team's broken reference", () => {
  it("leaves all of that team's entries unchanged, and the other teams are applied", async () => {
    const quay = await new Quay(
      'day: monday, open: { value: x, share_with: [cranes] }, given: { generate: {} }',
    ).applied()
    const ci = await quay.as('ci')
    const given = await quay.value('barges/given')
    const broken = [
      '{ env: UNSET }',
      '{ file: absent }',
      '{ env: not-a-name }',
      '{ env: VAULT_TOKEN }',
      '{ vault: { path: airflow/variables/hoist, field: value } }',
      '{ vault: { path: company/denied, field: a } }',
      '{ vault: { path: "company/*", field: a } }',
    ]
    for (const [index, reference] of broken.entries()) {
      quay.variables('barges', `day: friday, bad: ${reference}`)
      quay.variables('cranes', `${HOIST}, run: n${index}, given: { generate: {} }`)
      expect(await quay.leftOut(ci)).toEqual(['barges'])
      const paths = ['cranes/run', 'barges/day', 'cranes/open', 'barges/given', 'cranes/given']
      expect(await Promise.all(paths.map((path) => quay.value(path)))).toEqual([`n${index}`, 'monday', 'x', given, 404])
    }
    const { status, stdout, stderr } = await quay.run('plan')
    expect([status, stdout]).toEqual([1, expect.stringContaining('project barges is skipped: barges.yaml:2')])
    expect(stderr).toContain('skipped project barges because of a broken reference')
    await quay.variables('barges', 'day: friday').applied()
    expect(await quay.value('cranes/given')).toBe(given)
  })

  it('delays the transfer of an entry to that team until the team can be applied', async () => {
    const quay = await new Quay('day: monday', 'given: { generate: {} }, kept: x').applied()
    const [ci, given] = [await quay.as('ci'), await quay.value('cranes/given')]
    quay.variables('cranes', 'kept: y').variables('barges', 'given: { generate: {} }, late: { env: LATE }')
    expect([await quay.leftOut(ci), await quay.value('cranes/given')]).toEqual([['barges'], given])
    const { status } = await quay.run('apply --yes', { ...ci, LATE: 'now' })
    expect([status, await quay.value('barges/given')]).toEqual([0, given])
  })

  it('grants its pipeline no new permission, and revokes one that plenum.yaml no longer allows', async () => {
    const quay = await new Quay().applied()
    await quay.put('company/db', { password: 'x' })
    await quay.variables('barges', 'db: { vault: { path: company/db, field: password } }').applied()
    expect(await quay.policy('ci-barges')).toContain('company/db')
    quay.declare({ projects: UNLISTED.replace(' }', ', allow: {} }') })
    quay.variables(
      'barges',
      'db: { vault: { path: company/db, field: password } }, new: { value: x, share_with: [cranes] }',
    )
    expect(await quay.leftOut()).toEqual(['barges'])
    expect(await quay.policy('ci-barges')).not.toMatch(/company\/db|cranes\/new/)
  })

  it('does not block the team that is allowed to use the same name', async () => {
    const quay = new Quay('mine: { env: HOIST_KEY }').declare({ projects: UNLISTED.replace(' }', ', allow: {} }') })
    expect([await quay.leftOut(), await quay.value('cranes/hoist')]).toEqual([['barges'], 'of-cranes'])
  })

  it('causes the whole connection to be skipped if it is malformed', async () => {
    const quay = new Quay()
    writeFileSync(
      join(quay.folder, 'barges.yaml'),
      'owner: b\nconnections: { c: { conn_type: http, password: { env: a-b } } }',
    )
    expect([await quay.leftOut(), await quay.read('connections/barges/c')]).toEqual([['barges'], 404])
  })

  it('lets the first `up` set up the other teams, and a later `up` the remaining team', async () => {
    const quay = new Quay('late: { env: LATE }')
    const { status, stderr } = await quay.run('up --yes')
    expect([status, stderr]).toEqual([1, expect.stringContaining('project barges is skipped')])
    expect(await quay.read('variables/cranes/hoist', 'team-cranes')).toEqual({ value: 'of-cranes' })
    expect((await quay.run('up --yes', { LATE: 'now' })).status).toBe(0)
  })

  it('blocks the switch to `teams: apart`, which would cut that team off', async () => {
    const quay = await new Quay('mine: { env: BARGE_KEY }').declare({ teams: 'together' }).applied()
    const { status, stderr } = await quay
      .declare({ teams: 'apart' })
      .run('apply --yes --at-once', { BARGE_KEY: undefined })
    expect([status, stderr]).toEqual([1, expect.stringContaining('BARGE_KEY is not set')])
    expect(await quay.value('hoist')).toBe('of-cranes')
  })

  it('can also be a variable that CI leaves empty', async () => {
    const quay = await new Quay('mine: { env: BARGE_KEY }').applied()
    quay.commit().git('remote add origin .')
    const { role_id, secret_id } = await quay.credentials('ci')
    const job = {
      PLENUM_ROLE_ID: role_id,
      PLENUM_SECRET_ID: secret_id,
      CI_COMMIT_BRANCH: 'main',
      VAULT_TOKEN: undefined,
    }
    const { status, stdout } = await quay.run('ci apply --approle', { ...job, BARGE_KEY: '', HOIST_KEY: 'changed' })
    expect([status, stdout]).toEqual([1, expect.stringContaining('CI has no value for BARGE_KEY')])
    expect([await quay.value('barges/mine'), await quay.value('cranes/hoist')]).toEqual(['of-barges', 'changed'])
  })
})

it('shows the plan in a dry run of ci apply', async () => {
  const quay = await new Quay('mine: { env: BARGE_KEY }').applied()
  quay.commit().git('remote add origin .')
  const { role_id, secret_id } = await quay.credentials('ci')
  const job = { PLENUM_ROLE_ID: role_id, PLENUM_SECRET_ID: secret_id, CI_COMMIT_BRANCH: 'main', VAULT_TOKEN: undefined }
  const { status, stdout } = await quay.run('ci apply --approle --dry-run', {
    ...job,
    CI: 'true',
    HOIST_KEY: 'changed',
  })
  expect([status, stdout]).toEqual([0, expect.stringMatching(/hoist[^]*would apply 1 change /)])
  expect(await quay.value('cranes/hoist')).toBe('of-cranes')
})

describe("a pull request's plan", () => {
  const PLAN = 'ci plan --base main --offline'

  it('lists a reference that another team no longer uses, and a new external entry', async () => {
    const quay = new Quay('mine: { env: HOIST_KEY }', HOIST).commit()
    quay.variables('cranes', 'claimed: { external: true }')
    expect((await quay.run(PLAN)).stdout.split('\n').slice(0, 5)).toEqual([
      "References that may get another team's value:",
      '  barges  variable mine  value: $HOIST_KEY, which project cranes no longer uses',
      '',
      'New external entries:',
      '  cranes  variable claimed',
    ])
  })

  it('lists new and changed references, moves and sharing', async () => {
    const quay = new Quay(
      'a: { env: OLD }, same: { env: REGION }',
      `${HOIST}, given: x, also: { env: REGION }`,
    ).commit()
    quay.variables('cranes', 'hoist: { env: HOIST_KEY, share_with: [barges] }, also: { env: REGION }')
    quay.variables(
      'barges',
      'a: { env: NEW }, same: { env: REGION }, given: x, v: { vault: { path: company/db, field: f } }',
    )
    const { status, stdout } = await quay.run(PLAN)
    expect([status, stdout.split('\n').slice(0, 9)]).toEqual([
      0,
      [
        'New or changed references:',
        '  barges  variable a  value: $NEW (was $OLD)',
        '  barges  variable v  value: f of company/db',
        '',
        'Moves between teams:',
        '  variable given  from cranes to barges',
        '',
        'Changes in sharing:',
        '  cranes  variable hoist  shared with barges (was nobody)',
      ],
    ])
    expect(JSON.parse((await quay.run(`${PLAN} --json`)).stdout)).toMatchObject({
      references: [{ address: 'variable:a', reference: '$NEW', before: '$OLD' }, { kind: 'vault' }],
      moves: [{ address: 'variable:given', from: 'cranes', to: 'barges' }],
      sharing: [{ address: 'variable:hoist', from: [], to: ['barges'] }],
      refused: [],
    })
  })

  it('fails for a reference that would be rejected after the merge, unless the target branch has it', async () => {
    const quay = new Quay().commit().variables('barges', 'a: { env: HOIST_KEY }, b: { env: PLENUM_SECRET_ID }')
    const { status, stdout } = await quay.run(PLAN)
    expect([status, stdout]).toEqual([1, expect.stringContaining('2 references would be rejected')])
    const later = await quay.commit().run(PLAN)
    expect([later.status, later.stderr]).toEqual([
      0,
      expect.stringContaining('reserved for Plenum, Vault or CI runner credentials'),
    ])
  })

  it('detects a symlink that the branch has changed', async () => {
    const quay = new Quay('mine: { file: keys/link }', 'hoist: { file: keys/c }')
    const link = join(quay.folder, 'keys/link')
    mkdirSync(join(quay.folder, 'keys'))
    for (const name of ['b', 'c']) writeFileSync(join(quay.folder, 'keys', name), name)
    symlinkSync('b', link)
    expect((await quay.commit().run(PLAN)).stdout).toMatch(/^no changes found/)
    rmSync(link)
    symlinkSync('c', link)
    const { status, stdout } = await quay.run(PLAN)
    expect([status, stdout]).toEqual([1, expect.stringContaining('value: file keys/link, a link to keys/c')])
  })
})
