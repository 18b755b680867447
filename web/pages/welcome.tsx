/**
 * The screen for accepting an invite. The invite link contains a single-use wrapping token. The token is unwrapped only
 * after the user chooses a password, so just opening the link does not use it up.
 */
import { useRef, useState } from 'preact/hooks'
import { addressOf, replace, takeWrapped } from '../address.ts'
import { Button, Field, Form } from '../parts/controls.tsx'
import { useAction, useTitle } from '../parts/hooks.ts'
import { Notice, ErrorNotice } from '../parts/notices.tsx'
import { requestVault, sessions } from '../vault/session.ts'
import { signIn, unwrap } from '../vault/sign-in.ts'
import { hubIn, site } from '../vault/site.ts'

const MIN_PASSWORD_LENGTH = 12
/** Vault hashes passwords with bcrypt, which accepts at most 72 bytes. */
const MAX_PASSWORD_BYTES = 72

type FirstLogin = Record<'username' | 'password', string>

export function Welcome({ env }: { env: string }) {
  useTitle('Welcome')
  const [wrapped] = useState(takeWrapped)
  const [password, setPassword] = useState('')
  const [again, setAgain] = useState('')
  // Keep the unwrapped credentials for retries, because the link's token can be unwrapped only once.
  const first = useRef<FirstLogin>(null)
  const { run, isBusy, error } = useAction()
  if (wrapped === null) {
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
    const { username } = first.current
    await signIn(env, 'userpass', hubIn(env).userpass, username, first.current.password)
    await requestVault(env, 'POST', `auth/${hubIn(env).userpass}/users/${username}/password`, { body: { password } })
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
