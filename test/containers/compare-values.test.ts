/** What the real Compose gave the services, compared after a clone is filled and after an undo. */
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { NO_COMPOSE } from './engine.helper.ts'
import { type User, userWith } from './user.helper.ts'

const COMPOSE = `services:
  scheduler:
    image: apache/airflow:3.3.2
    command: scheduler
    environment:
      AIRFLOW_CONN_SEA: ftp://u:kanary-sea-4711@sea-db
      AIRFLOW_VAR_GATE_TOKEN: \${GATE}
`
const OVERRIDE = `---
services:
  scheduler:
    environment:
      AIRFLOW_VAR_PIT_TOKEN: kanary-$$pit-4711
`

describe('the comparison with docker compose config', () => {
  const COMMIT = 'git add -A; git -c user.name=test -c user.email=test@example.com commit -qm change'
  let user: User
  async function said(line: string): Promise<string> {
    const { stdout, stderr } = await user.run(line)
    expect(stdout + stderr).not.toContain('kanary')
    return stderr
  }
  const upInClone = (name: string, before: string, flags = ''): Promise<string> =>
    said(
      `git clone -q ${flags} file://$PWD ../${name}; cd ../${name}; ${before}; plenum up --from given; docker compose down`,
    )

  beforeEach(({ skip }) => skip(NO_COMPOSE !== undefined, NO_COMPOSE))
  beforeAll(async () => {
    if (NO_COMPOSE !== undefined) return
    user = userWith(join(import.meta.dirname, 'clone'), `compare-${process.pid}`)
    await user.run(`printf %s '${COMPOSE}' >compose.yaml; printf %s '${OVERRIDE}' >compose.override.yaml
      git init -q; echo .env >.gitignore; echo GATE=kanary-gate-4711 >.env; ${COMMIT}
      plenum adopt --yes --skip database --skip proof; ${COMMIT}`)
  })
  afterAll(() => user?.remove())

  it('is quiet about a clone that has the same values', async () => {
    expect(await upInClone('same', 'echo GATE=kanary-own-4711 >.env; : >given')).not.toMatch(
      /other values|not checked whether/,
    )
  })

  it('names the values that differ in any compose file, but not one that the clone could not build', async () => {
    const lines = 'AIRFLOW_CONN_SEA=ftp://u:kanary-sea-4711@localhost AIRFLOW_VAR_PIT_TOKEN=kanary-2 GATE=kanary-3'
    expect(await upInClone('other', `printf '%s\\n' ${lines} >given`)).toMatch(
      /other values from Vault.*: AIRFLOW_CONN_SEA, AIRFLOW_VAR_PIT_TOKEN\n/,
    )
  })

  it('says that a shallow clone was not checked', async () => {
    const lines = 'AIRFLOW_CONN_SEA=ftp://h AIRFLOW_VAR_PIT_TOKEN=kanary-2 GATE=kanary-3'
    expect(await upInClone('shallow', `printf '%s\\n' ${lines} >given`, '--depth 1')).toMatch(
      /not checked whether.*git history/,
    )
  })

  it('is quiet after an undo that keeps every value, and names one that it loses', async () => {
    const adopt = 'plenum adopt --yes --allow-dirty --skip database --skip proof'
    const kept = await said('echo kanary-new | plenum set gate_token --yes; plenum adopt --undo --yes')
    expect(kept).not.toMatch(/other values|not checked whether/)
    await user.run(`${adopt}; git add -f .env; ${COMMIT}; echo kanary-lost | plenum set sea host --yes`)
    expect(await said('plenum adopt --undo --yes')).toMatch(/before the undo: AIRFLOW_CONN_SEA\n/)
  })
})
