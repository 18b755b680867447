/** A value that Plenum put into a shell is never a source. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { beforeAll, expect, it } from 'vitest'
import { project, useProjects, work } from '../../support/adopt.helper.ts'
import { PLENUM_IN_SHELL as PLENUM } from '../../support/plenum.helper.ts'

useProjects()

const hub = (secret: string): string => `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded, env_files: [.env] }
  prod: { vault: embedded, env_files: [.env.prod] }
projects:
  shop:
    secrets:
      keys: ${secret}
    env_vars:
      TOKEN: { secret: keys }
`
const REFERENCES = hub('{ TOKEN: { env: TOKEN }, url: { env: URL } }')
const FILES = {
  'plenum.yaml': REFERENCES,
  '.env': 'TOKEN=kanary-dev\nURL=at/${TOKEN}\n',
  '.env.prod': 'TOKEN=kanary-prod\nURL=at/${TOKEN}\n',
}
const PROD = `${PLENUM} exec -e prod -- printenv TOKEN KEYS_URL`

let folder = ''
beforeAll(() => void (folder = project(FILES)))

const sh = (script: string, cwd = folder) =>
  promisify(execFile)('sh', ['-ec', script], { cwd, env: { PATH: process.env['PATH'], HOME: work } })

it.each([
  ['run', `${PLENUM} run --`],
  ['nested commands', `${PLENUM} exec -- ${PLENUM} run --`],
  ['eval', `eval "$(${PLENUM} env --reveal)";`],
  ['a sourced file', `TOKEN=kanary-dev ${PLENUM} env --format shell --out dev.sh; . ./dev.sh;`],
  ['a lost key', `eval "$(${PLENUM} env --reveal)"; rm ~/.config/plenum/shell.key;`],
])('prod keeps its own values after %s', async (_, shell) => {
  expect((await sh(`${shell} ${PROD}`)).stdout).toBe('kanary-prod\nat/kanary-prod\n')
})

it('takes a value that the user exports afterwards', async () => {
  const { stdout } = await sh(`${PLENUM} run -- env TOKEN=kanary-mine ${PROD}`, project(FILES))
  expect(stdout).toMatch(/^kanary-mine\n/)
})

it('still takes a value that the user exported before', async () => {
  const script = `TOKEN=kanary-mine ${PLENUM} run -- ${PLENUM} exec -- printenv TOKEN`
  const { stdout, stderr } = await sh(script, project(FILES))
  expect([stdout, stderr]).toEqual(['kanary-mine\n', expect.not.stringContaining('your shell')])
})

it('prefers a changed file to a stale shell', async () => {
  const script = `eval "$(${PLENUM} env --reveal)"; printf 'TOKEN=kanary-new\\nURL=x' >.env; ${PLENUM} run -- printenv TOKEN`
  const { stdout, stderr } = await sh(script, project(FILES))
  expect([stdout, stderr]).toEqual(['kanary-new\n', expect.not.stringContaining('your shell')])
})

it('neither fills nor supplies another hub, and says why', async () => {
  const clone = project({ 'plenum.yaml': hub('{ external: true }') })
  const { stdout } = await sh(`${PLENUM} run -- ${PLENUM} exec --hub ${clone} -- sh -c 'echo "[$TOKEN]"'`)
  expect(stdout).toBe('[]\n')
  const other = project({ ...FILES, '.env': 'URL=x\n' })
  await expect(sh(`${PLENUM} run -- ${PLENUM} plan --hub ${other}`)).rejects.toThrow('Plenum itself set it')
})

it("says when run replaces the user's variable", async () => {
  const clone = project({ ...FILES, 'plenum.yaml': hub('{ external: true }') })
  const { stdout, stderr } = await sh(`${PLENUM} run -- true; TOKEN=kanary-mine ${PLENUM} run -- printenv TOKEN`, clone)
  expect(stdout).toBe('kanary-dev\n')
  expect(stderr).toContain("TOKEN from your shell is replaced with Vault's value")
  expect(stderr).not.toContain('kanary')
})
