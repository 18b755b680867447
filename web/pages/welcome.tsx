/** A new person's one-time link. It is opened only once the password is chosen, so that a look at the page does not use it up. */
import { useRef, useState } from 'preact/hooks'
import { addressOf, replace, takeWrapped } from '../address.ts'
import { Button, Field, Form } from '../parts/controls.tsx'
import { useAction, useTitle } from '../parts/hooks.ts'
import { Trouble } from '../parts/notices.tsx'
import { ask } from '../vault/session.ts'
import { signIn, unwrap } from '../vault/sign-in.ts'
import { site } from '../vault/site.ts'

const SHORTEST = 12
/** In bytes. Vault hashes with bcrypt, which takes no more. */
const MAX_PASSWORD_BYTES = 72

type FirstLogin = Record<'username' | 'password', string>

export function Welcome({ env }: { env: string }) {
  useTitle('Welcome')
  const [wrapped] = useState(takeWrapped)
  const [password, setPassword] = useState('')
  const [again, setAgain] = useState('')
  // It is kept for a second try, because the link does not open twice.
  const first = useRef<FirstLogin>(null)
  const { run, isBusy, error } = useAction()
  if (wrapped === null) {
    return (
      <div class="door stack">
        <h1>This link is not complete</h1>
        <p>
          Open the whole link that you were sent. If you have a password already,{' '}
          <a href={addressOf('sign-in', { env })}>sign in</a>.
        </p>
      </div>
    )
  }
  const submit = async () => {
    if (password.length < SHORTEST || new TextEncoder().encode(password).length > MAX_PASSWORD_BYTES)
      throw new Error(`Choose a password of ${SHORTEST} to ${MAX_PASSWORD_BYTES} characters.`)
    if (password !== again) throw new Error('The two passwords differ.')
    first.current ??= (await unwrap<FirstLogin>(env, wrapped)).data
    const { username } = first.current
    await signIn(env, 'userpass', site.userpass, username, first.current.password)
    await ask(env, 'POST', `auth/${site.userpass}/users/${username}/password`, { body: { password } })
    replace('/ui/')
  }
  return (
    <Form look="door stack first" onSubmit={() => run(submit)}>
      <div>
        <h1>Welcome to {site.hub}</h1>
        <p class="quiet">Choose your password for {env}. This link works once.</p>
      </div>
      <Field
        label="New password"
        isSecret
        fill="new-password"
        hint={`It needs at least ${SHORTEST} characters.`}
        value={password}
        onChange={setPassword}
      />
      <Field label="The same again" isSecret fill="new-password" value={again} onChange={setAgain} />
      <Trouble error={error} />
      <Button look="main" isBusy={isBusy}>
        Set the password
      </Button>
    </Form>
  )
}
