/** Single sign-on in the browser, with a local issuer. It needs a real server, because the embedded server has no OIDC. */
import { expect, it, onTestFinished } from 'vitest'
import { changeGroup } from '../../src/features/people/people.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { configureOidc, startOidcIssuer } from '../vault/oidc.helper.ts'
import { AGREEING, serve, useBrowser, visit } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

it('signs a group member in, only in the tab that started the sign-in, and continues to the entry', async () => {
  const issuer = await startOidcIssuer()
  onTestFinished(() => issuer.close())
  const hub = await new TeamsHub().declare().up()
  const { address } = await serve(hub.open())
  await configureOidc(hub.target, issuer)
  await changeGroup(
    hub.open(),
    'desk',
    { kind: 'add', role: 'edit', projects: ['trading'] },
    { ...AGREEING, url: address },
  )

  const person = await visit(`${address}/ui/dev/oidc/callback?state=a&code=b`, { issuer: issuer.address })
  await person.sees('was not started in this tab')
  await person.press('SSO', 'Sign in')
  await person.sees('did not approve the sign-in')
  issuer.signInAs('member@example.com', ['desk'])
  await person.page.goto(`${address}/ui/dev/connections/broker`)
  await person.press('SSO', 'Sign in')
  await person.sees('Secrets are hidden')
  await person.sees('member@example.com')
  expect(person.page.url()).toBe(`${address}/ui/dev/connections/broker`)

  // The second sign-in uses a new tab, so that the original tab keeps its form.
  await person.type('Password', 'typed before')
  await hub.target.request('PUT', 'sys/leases/revoke-prefix/auth/oidc', { body: { sync: true } })
  await person.press('Copy as', 'JSON', 'SSO')
  const [tab] = await Promise.all([
    person.page.context().waitForEvent('page'),
    person.press('Open a new tab to sign in'),
  ])
  await tab.getByRole('button', { name: 'Sign in' }).press('Enter')
  await person.page.getByRole('dialog').waitFor({ state: 'detached' })
  await person.press('Review changes')
  await person.save(2)
  expect(await hub.read('connections/trading/broker')).toMatchObject({ password: 'typed before' })

  const made = await hub.target.request('POST', 'auth/token/create', {
    body: { policies: [`plenum-${hub.name}-review`] },
  })
  const reviewer = await visit(`${address}/ui/dev/access?find=broker`, {
    token: String(field(made, 'auth', 'client_token')),
  })
  await reviewer.sees(`groupeditplenum-${hub.name}-edit-trading`)

  // This mount has no role for the hub, and its provider responds with a form.
  await configureOidc(hub.target, issuer, 'posted', {
    oidc_response_mode: 'form_post',
    oidc_response_types: 'id_token',
  })
  await hub.target.request('DELETE', 'sys/auth/oidc')
  await hub.target.request('POST', 'auth/posted/role/company', {
    body: { allowed_redirect_uris: [`${address}/ui/dev/oidc/callback`] },
  })
  const colleague = await visit(`${address}/ui/`, { issuer: issuer.address })
  await colleague.page.waitForLoadState('networkidle')
  await colleague.press('SSO', 'Sign in')
  await colleague.sees('member@example.com')
  expect(colleague.requests).toContainEqual(expect.stringContaining('POST /ui/dev/oidc/callback'))
  expect(colleague.page.url()).not.toContain('id_token')
})
