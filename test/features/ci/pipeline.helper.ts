/** A hub on a server of its own, with an operator's checkout, a pipeline, and a monitor that has no other role's files. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { startBetween } from '../../support/between.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field, openTarget } from '../../support/target.helper.ts'
import { withEveryLogin } from '../../support/every-login.helper.ts'

/** Every apply tries these, to publish the web UI's status. */
const OPTIONAL_READ = /GET .*(?:list=true|\/backup)$/

export const project = (name: string) => ({ [name]: { variables: { [`${name}_day`]: 'monday' } } })

export async function pipelineHub(first: object, settings: object = {}) {
  const target = await openTarget()
  const name = target.unique('quay')
  const work = mkdtempSync(join(tmpdir(), 'plenum-pipeline-'))
  const requests: string[] = []
  const between = await startBetween(
    target.address,
    ({ method, url, status }) => void requests.push(`${status} ${method} ${url}`),
  )
  onTestFinished(async () => {
    await between.close()
    await target.close()
    rmSync(work, { recursive: true })
  })
  const run = async (place: string, line: string, more: object = {}) => {
    requests.length = 0
    const env = { HOME: join(work, `${place}-home`), VAULT_ADDR: between.address, CI_COMMIT_BRANCH: 'main', ...more }
    const { status, stdout, stderr } = await runPlenum(line.split(' '), { cwd: join(work, place), env })
    return {
      status,
      text: stdout + stderr,
      denied: requests.filter((one) => one.startsWith('403') && !OPTIONAL_READ.test(one)),
    }
  }
  const commit = (projects: object, ofEnvironment = {}) => {
    const environments = { prod: { vault: { address: between.address }, ...ofEnvironment } }
    const hub = { version: 1, hub: name, airflow: { version: '3.3', provider: '4.8' }, vault: { mount: name } }
    for (const place of ['laptop', 'monitor']) {
      mkdirSync(join(work, place), { recursive: true })
      writeFileSync(join(work, place, 'plenum.yaml'), JSON.stringify({ ...hub, environments, ...settings, projects }))
    }
    const script =
      'git init -qb main; git add plenum.yaml; git -c user.name=a -c user.email=a@example.com commit -qm next; rm -rf ../job; git clone -q . ../job'
    execFileSync('sh', ['-ec', script], { cwd: join(work, 'laptop'), stdio: 'pipe' })
  }
  const operator = (line: string) => {
    const command = () => run('laptop', `${line} -e prod`, { VAULT_TOKEN: target.token })
    return line.startsWith('up ') ? withEveryLogin(join(work, 'laptop'), 'prod', command) : command()
  }
  const folderOf = (role: string, place = 'laptop') => join(work, place, '.plenum/credentials/prod', role)
  const held = (role = 'ci') => ({
    PLENUM_ROLE_ID: readFileSync(join(folderOf(role), 'role_id'), 'utf8'),
    PLENUM_SECRET_ID: readFileSync(join(folderOf(role), 'secret_id'), 'utf8'),
  })
  commit(first)
  for (const line of ['up --yes', 'monitor setup']) succeeds(await operator(line))
  cpSync(folderOf('monitor'), folderOf('monitor', 'monitor'), { recursive: true })
  return {
    target,
    name,
    prefix: `plenum-${name}-`,
    requests,
    commit,
    git: (...args: string[]) => execFileSync('git', args, { cwd: join(work, 'laptop'), stdio: 'pipe' }),
    operator,
    held,
    async tokenOf(role: string) {
      const { PLENUM_ROLE_ID: role_id, PLENUM_SECRET_ID: secret_id } = held(role)
      const login = await target.request('POST', 'auth/approle/login', { token: '', body: { role_id, secret_id } })
      return String(field(login, 'auth', 'client_token'))
    },
    job: (login = held(), flags = '') => run('job', `ci apply -e prod --approle${flags}`, login),
    monitor: () => run('monitor', 'monitor --once -e prod --skip audit backup review verify'),
  }
}

export function succeeds<T extends { status: number | null; text: string }>(ran: T): T {
  expect(ran.status, ran.text).toBe(0)
  return ran
}

export function expectFailure({ status, text }: { status: number | null; text: string }, pattern: RegExp): void {
  expect(text).toMatch(pattern)
  expect(status).toBe(1)
}
