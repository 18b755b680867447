/**
 * The screen for accepting an invite. The invite link contains a single-use wrapping token. The token is unwrapped only
 * after the user chooses a password, so just opening the link does not use it up.
 */
import { useRef, useState } from 'preact/hooks'
import { addressOf, invitedUser, replace, takeWrapped } from '../address.ts'
import { Button, Field, Form } from '../parts/controls.tsx'
import { useAction, useTitle } from '../parts/hooks.ts'
import { ErrorNotice, Notice } from '../parts/notices.tsx'
import { isRequestFailure, send } from '../vault/request.ts'
import { sessions, tokenFor } from '../vault/session.ts'
import { SignInRefused, signIn, unwrap } from '../vault/sign-in.ts'
import { environmentOf, site, vaultIdOf } from '../vault/site.ts'
import { readStored, store } from '../vault/tab-storage.ts'

const MIN_PASSWORD_LENGTH = 12
/** Vault hashes passwords with bcrypt, which accepts at most 72 bytes. */
const MAX_PASSWORD_BYTES = 72

type FirstLogin = Record<'username' | 'password', string>

/** The link leaves the address bar at once, so this tab keeps it for a reload. */
function inviteOf(env: string): { readonly wrapped: string | undefined; readonly user: string | undefined } {
  const wrapped = takeWrapped()
  if (wrapped !== null) store('plenum-invite', { wrapped, user: invitedUser(), vault: vaultIdOf(env) })
  const stored = readStored('plenum-invite')
  const text = (value: unknown) => (stored['vault'] === vaultIdOf(env) && typeof value === 'string' ? value : undefined)
  return { wrapped: wrapped ?? text(stored['wrapped']), user: invitedUser() ?? text(stored['user']) }
}

export function Welcome({ env }: { env: string }) {
  useTitle('Welcome')
  const [{ wrapped, user }] = useState(() => inviteOf(env))
  const [password, setPassword] = useState('')
  const [again, setAgain] = useState('')
  // Keep the unwrapped credentials for retries, because the link's token can be unwrapped only once.
  const first = useRef<FirstLogin>(null)
  const { run, isBusy, error } = useAction()
  if (wrapped === undefined) {
    return (
      <div class="door stack">
        <h1>This invite link is incomplete</h1>
        <p>
          Open the full link that you were sent. If you already have a password,{' '}
          <a href={addressOf('sign-in', { env })}>sign in</a>.
        </p>
      </div>
    )
  }
  const submit = async () => {
    if (password.length < MIN_PASSWORD_LENGTH)
      throw new Error(`The password must have at least ${MIN_PASSWORD_LENGTH} characters.`)
    if (new TextEncoder().encode(password).length > MAX_PASSWORD_BYTES)
      throw new Error(`The password is too long: the limit is ${MAX_PASSWORD_BYTES} bytes.`)
    if (password !== again) throw new Error('The passwords do not match.')
    first.current ??= (await unwrap<FirstLogin>(env, wrapped)).data
    store('plenum-invite')
    const { username } = first.current
    const { userpass } = environmentOf(env)
    await signIn(env, 'userpass', userpass, username, first.current.password).catch((cause: unknown) => {
      if (!(cause instanceof SignInRefused) || isRequestFailure(cause.cause, 'denied')) throw cause
      throw new Error('This link is no longer valid: a newer link has replaced it, or the account was removed.', {
        cause,
      })
    })
    await send(env, 'POST', `auth/${userpass}/users/${username}/password`, { token: tokenFor(env), body: { password } })
    replace('/ui/')
  }
  return (
    <Form look="door stack first" onSubmit={() => run(submit)}>
      <div>
        <h1>Welcome to {site.hub}</h1>
        <p class="quiet">Choose a password to finish setting up your account in {env}. This link works only once.</p>
      </div>
      {sessions.has(env) && first.current === null && (
        <Notice tone="warn">
          You are signed in as {sessions.get(env)?.name}. If this invite is for someone else, do not continue: it would
          use up their link.
        </Notice>
      )}
      {user && (
        <div class="field">
          <label for="user">Username</label>
          <input id="user" autocomplete="username" value={user} readOnly />
        </div>
      )}
      <Field
        label="New password"
        isSecret
        fill="new-password"
        hint={`At least ${MIN_PASSWORD_LENGTH} characters.`}
        value={password}
        onChange={setPassword}
      />
      <Field label="Confirm password" isSecret fill="new-password" value={again} onChange={setAgain} />
      <ErrorNotice error={error} />
      <Button look="main" isBusy={isBusy}>
        Set password
      </Button>
    </Form>
  )
}
