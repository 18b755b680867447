/** `plenum login --oidc` on HashiCorp Vault, with a local issuer. The test acts as the browser. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { changeGroup } from '../../src/features/people/people.ts'
import { agreeing } from '../support/people.helper.ts'
import { runPlenum, startPlenum } from '../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { configureOidc, type OidcIssuer, startOidcIssuer } from './oidc.helper.ts'

useTeamsTarget()

let hub: TeamsHub
let issuer: OidcIssuer
let home: string

beforeAll(async () => {
  hub = await new TeamsHub().declare().up()
  home = mkdtempSync(join(hub.folder, 'home-'))
  issuer = await startOidcIssuer()
  await configureOidc(hub.target, issuer)
  await changeGroup(hub.open(), 'desk', { kind: 'add', role: 'read', projects: ['trading'] }, agreeing())
})
afterAll(() => issuer.close())

const plenum = (command: string, env = {}) =>
  runPlenum(command.split(' '), { cwd: hub.folder, env: { HOME: home, ...env } })

/** Creates a fake browser that exits only after the redirect has arrived, and returns the `BROWSER` variable for it. */
function browser() {
  const file = join(home, 'browser')
  writeFileSync(file, `#!${process.execPath}\nfetch(process.argv[2]).then(() => setTimeout(() => {}, 300))\n`, {
    mode: 0o755,
  })
  return { BROWSER: file }
}

it('logs a member in through the browser, and uses the same method next time', async () => {
  issuer.signInAs('pat@example.com', ['desk'])
  expect((await plenum('login --oidc', browser())).stderr).toMatch(
    /Finish the login in your browser[^]*as pat@example.com: read in trading/,
  )
  expect(JSON.parse((await plenum('whoami --json')).stdout)).toMatchObject({ name: 'pat@example.com', method: 'oidc' })

  issuer.signInAs('guest@example.com', ['sales'])
  expect(await plenum('login', browser())).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/Vault rejected the login[^]*one of your groups/),
  })
  expect(await plenum('logout')).toMatchObject({ status: 0, stderr: expect.stringContaining('Logged out') })
})

it.each(['code', 'id_token'])(
  "accepts a posted %s, with the mount's default role if the hub has none",
  async (type) => {
    await configureOidc(hub.target, issuer, type, { oidc_response_mode: 'form_post', oidc_response_types: type })
    issuer.signInAs('sam@example.com', [])
    const login = startPlenum(['login', '--oidc', '--mount', type], { cwd: hub.folder, env: { HOME: home } })
    onTestFinished(() => void login.child.kill('SIGKILL'))
    await vi.waitFor(() => expect(login.stderr()).toContain('Waiting for the browser'), 60_000)
    // Vault itself asks for a form only with `id_token`.
    const page = await (await fetch(`${/^http\S+/m.exec(login.stderr())?.[0]}&response_mode=form_post`)).text()
    const form = Array.from(page.matchAll(/name="(.+?)" value="(.+?)"/g), ([, name, value]) => `${name}=${value}`).join(
      '&',
    )
    const post = (body: string) => fetch('http://127.0.0.1:8250/oidc/callback', { method: 'POST', body })
    expect((await post(form.replace('state=', 'state=other'))).status).toBe(404)
    expect((await post(`${form}&more=${'x'.repeat(300_000)}`)).status).toBe(404)
    expect((await post(form)).status).toBe(200)
    expect(await login.ended).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(/default role[^]*as sam@example.com/),
    })
  },
)

it('reports a missing role or auth method', async () => {
  await configureOidc(hub.target, issuer, 'bare', { default_role: '' })
  expect((await plenum('login --oidc --mount bare')).stderr).toContain(`OIDC role plenum-${hub.name} is missing`)
  expect((await plenum('login --oidc-role none')).stderr).toContain('OIDC role none is missing')
  expect((await plenum('login --oidc --mount none')).stderr).toContain('no OIDC auth method at auth/none')
})

it("prints the URL if there is no browser, ignores another login's redirect, and stops on Ctrl-C", async () => {
  const login = startPlenum(['login', '--oidc'], { cwd: hub.folder, env: { HOME: home } })
  onTestFinished(() => void login.child.kill('SIGKILL'))
  await vi.waitFor(() => expect(login.stderr()).toContain(`in a browser:\n${issuer.address}/authorize`), 60_000)
  expect((await fetch('http://127.0.0.1:8250/oidc/callback?state=other&code=other')).status).toBe(404)
  expect((await plenum('login --oidc')).stderr).toContain('cannot listen on port 8250')
  login.child.kill('SIGINT')
  expect(await login.ended).toMatchObject({ status: 1, stderr: expect.stringContaining('[interrupted]') })
})
