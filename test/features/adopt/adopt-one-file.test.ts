/** Tests that the adopted compose file serves every environment. */
import { readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { startTestServer } from '../../../src/api/testing.ts'
import { filesOf, project, SMALL, useProjects, work, YES } from '../../support/adopt.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'] } as const

async function adopted({ airflow = '', environments = '' } = {}): Promise<string> {
  const hub = `version: 1
hub: quay
airflow:
  version: "3.3"
  provider: "4.8"
${airflow}environments:
  dev: { vault: embedded }
${environments}projects:
  pit: {}
`
  const folder = project({ ...SMALL, 'plenum.yaml': hub })
  await adopt(folder, QUICK)
  return folder
}

it('names no environment', async () => {
  const folder = await adopted({})
  const text = filesOf(folder)['compose.yaml']
  expect(text).toContain('./.plenum/compose/airflow')
  expect(text).not.toMatch(/\bdev\b/)
  expect((await adopt(folder, QUICK)).status).toBe('unchanged')
})

it("changes nothing for -e prod in a developer's folder", async () => {
  await using prod = await startTestServer()
  const own = await adopted({ environments: `  prod: { vault: { address: "${prod.address}" } }\n` })
  const env = { HOME: work, VAULT_ADDR: prod.address, VAULT_TOKEN: prod.rootToken.reveal() }
  const before = filesOf(own)
  const { status, stderr } = await runPlenum(['adopt', '-e', 'prod', '--yes'], { cwd: own, env })
  expect(stderr).toMatch(/containers read dev[^]*plenum up --switch -e prod/)
  expect([status, filesOf(own)]).toEqual([1, before])
  expect(readlinkSync(join(own, '.plenum/compose/airflow'))).toContain('/dev/')
})
