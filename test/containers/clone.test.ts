/** `plenum up` in a checkout whose store is empty, on a real engine. The tests build on each other. */
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

describe('plenum up in a clone', () => {
  const COMMIT = 'git add -A; git -c user.name=test -c user.email=test@example.com commit -qm change'
  let user: User
  const output = async (line: string) => (await user.run(line)).stdout.trim()

  async function up(line: string) {
    const { stdout, stderr, code = 0 } = await user.run(`${line} --json`).catch((error) => error)
    expect(stdout + stderr).not.toContain('kanary')
    const { filled, leftAlone } = JSON.parse(stdout)
    const from = Object.fromEntries(filled.map((one) => [one.address.split(':')[1], one.from]))
    return { code, stderr, from, variables: leftAlone.flatMap((one) => one.variables ?? []) }
  }

  beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))
  beforeAll(async () => {
    if (NO_COMPOSE !== undefined) return
    user = userWith(join(import.meta.dirname, 'clone'), `clone-${process.pid}`)
    await user.run(`git init -q; echo .env >.gitignore; echo AIRFLOW_VAR_GATE_TOKEN=kanary-old >.env; ${COMMIT}
      plenum doctor --fix --yes --allow-dirty || :
      plenum adopt --allow-dirty --yes --skip database --skip proof; ${COMMIT}
      plenum up; cp .env ../dotenv`)
  })
  afterAll(() => user?.remove())

  it('restores the same key after git clean, and changes no value', async () => {
    const { code, from, stderr } = await up('git clean -fdxq; AIRFLOW_VAR_GATE_TOKEN=kanary-ci plenum up')
    expect([code, from]).toEqual([0, {}])
    expect(stderr).toContain('AIRFLOW_VAR_GATE_TOKEN in the environment was not used')
    expect(await output('docker compose config -q; grep FERNET .env')).toBe(await output('grep FERNET ../dotenv'))
  })

  it('uses neither .env nor git history after the store was lost', async () => {
    await user.run(`plenum down; rm -r ../.local/share/plenum/services/*/raft
      plenum init --new-store --yes; echo AIRFLOW_VAR_GATE_TOKEN=kanary-old >>.env`)
    expect(await up('plenum up')).toMatchObject({ code: 1, variables: ['AIRFLOW_VAR_GATE_TOKEN'] })
  })

  it('prefers --from to the environment, ignores VAULT_ADDR, and names the stale line in .env', async () => {
    await user.run('echo AIRFLOW_VAR_GATE_TOKEN=kanary-file >../given')
    const variables = 'VAULT_ADDR=none AIRFLOW_VAR_GATE_TOKEN=kanary-ci'
    expect(await up(`${variables} plenum up --from ../given`)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('clone-stale-env'),
    })
    expect(await output('plenum show gate_token --reveal value')).toBe('kanary-file')
  })

  it('names the entries that --from ENVIRONMENT leaves alone', async () => {
    await user.run(`sed -i 's/^environments:/&\\n  staging: { vault: embedded }/' plenum.yaml
      plenum promote --from dev --to staging --yes --share-secrets
      echo kanary-shared | plenum set gate_token value -e staging --yes`)
    const { stderr } = await up('plenum up --from staging')
    expect(stderr).toMatch(/kept the values that this clone already has for gate_token.*\n.*`plenum set`/)
    expect(await output('plenum show gate_token --reveal value')).toBe('kanary-file')
  })

  it('takes what the compose file sets, and asks only for the other fields', async () => {
    await user.run(`printf '  db:\\n    secrets:\\n      env: { external: true } # plenum: secret (A_TOKEN, POSTGRES_PASSWORD)\\n' >>plenum.yaml
      printf '  db: { image: postgres, environment: { POSTGRES_PASSWORD: kanary-db } }\\n' >>compose.yaml`)
    expect(await up('plenum up')).toMatchObject({ code: 1, variables: ['A_TOKEN'] })
    expect(await up('A_TOKEN=kanary-ci plenum up')).toMatchObject({ code: 0 })
    expect(await output('plenum show db/env --reveal POSTGRES_PASSWORD')).toBe('kanary-db')
  })
})
