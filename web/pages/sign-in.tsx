/** Sign in: the form with all ways, and the arrival from `plenum ui` or from an identity provider. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { addressOf, destination, parameter, replace, setParameter, takeWrapped } from '../address.ts'
import { Button, Choice, Field, Form, Select } from '../parts/controls.tsx'
import { useAction, useLoad, useTitle } from '../parts/hooks.ts'
import { Command, Pending, Trouble } from '../parts/notices.tsx'
import { sessions } from '../vault/session.ts'
import { leaveForIssuer, returnFromIssuer, signIn, takeOver, DEFAULT_WAYS, type Way, waysOf } from '../vault/sign-in.ts'
import { ENVIRONMENTS, site } from '../vault/site.ts'

const WAYS = { userpass: 'Password', oidc: 'SSO', token: 'Token', approle: 'AppRole' }

export function SignIn({ returnsTo }: { returnsTo?: string }) {
  useTitle('Sign in')
  const env = ENVIRONMENTS.find((one) => one === parameter('env')) ?? returnsTo ?? site.environment
  const [wrapped] = useState(takeWrapped)
  const arrival = useAction()
  const wanted = parameter('to')
  const proceed = (to = wanted) => replace(destination(to))
  useLayoutEffect(() => {
    if (wrapped !== null) arrival.run(() => takeOver(env, wrapped).then(() => proceed()))
    else if (returnsTo !== undefined) {
      arrival.run(() => returnFromIssuer(returnsTo, parameter('state'), parameter('code')).then(proceed))
      replace(location.pathname)
    }
  }, [])
  // Another tab may bring the token at any time. A link that failed stays in sight even so.
  const isDone = sessions.has(env) && wrapped === null && returnsTo === undefined && !isForSignOn()
  useLayoutEffect(() => {
    if (isDone) queueMicrotask(proceed)
  }, [isDone])
  if (arrival.isBusy) return <Pending of={{}} />
  return (
    <div class="door stack">
      <div>
        <h1>Sign in to {site.hub}</h1>
        <code class="quiet">{site.environments.find(({ name }) => name === env)?.address}</code>
      </div>
      <Trouble error={arrival.error} />
      {ENVIRONMENTS.length > 1 && (
        <Select label="Environment" value={env} options={ENVIRONMENTS} onChange={(one) => setParameter('env', one)} />
      )}
      <SignInForm key={env} env={env} onDone={() => proceed()} />
      <p class="quiet above">
        If the hub is on your machine, this signs you in:
        <br />
        <Command text={`plenum ui -e ${env}`} />
      </p>
    </div>
  )
}

/** Whether another tab opened this one to go to the identity provider in its place. */
export function isForSignOn(): boolean {
  return parameter('way') === 'sso'
}

export function SignInForm({ env, onDone }: { env: string; onDone?: () => void }) {
  const listed = useLoad(() => waysOf(env))
  const ways = listed.value ?? DEFAULT_WAYS
  const [chosen, setChosen] = useState<Way>(isForSignOn() ? { type: 'oidc', mount: '' } : DEFAULT_WAYS[0])
  const way =
    ways.find(({ mount }) => mount === chosen.mount) ?? ways.find(({ type }) => type === chosen.type) ?? chosen
  const { type, mount } = way
  const [name, setName] = useState('')
  const [secret, setSecret] = useState('')
  const [role, setRole] = useState(site.oidcRole)
  const { run, isBusy, error } = useAction()
  const submit = () =>
    run(() =>
      type === 'oidc'
        ? leaveForIssuer(env, mount, role, parameter('to'))
        : signIn(env, type, mount, name.trim(), secret).then(onDone),
    )
  const options = ways.map(
    (one, index) => [one, ways[index - 1]?.type === one.type ? one.mount : WAYS[one.type]] as const,
  )
  return (
    <Form look="stack first" onSubmit={submit}>
      <Choice
        label="Way to sign in"
        value={way}
        options={options}
        onChange={(one) => {
          setChosen(one)
          setSecret('')
        }}
      />
      {type === 'userpass' && <Field label="Name" fill="username" value={name} onChange={setName} />}
      {type === 'approle' && <Field label="role_id" value={name} onChange={setName} />}
      {type !== 'oidc' && (
        <Field
          label={type === 'approle' ? 'secret_id' : WAYS[type]}
          isSecret
          fill={type === 'userpass' ? 'current-password' : 'off'}
          value={secret}
          onChange={setSecret}
        />
      )}
      <Trouble error={error ?? listed.error} />
      {type === 'oidc' && sessions.size > 0 && !isForSignOn() ? (
        <p>
          <a target="_blank" href={addressOf('sign-in', { env, way: 'sso' })}>
            Sign in in a new tab
          </a>
          . This tab keeps what it has, and gets the sign-in from there.
        </p>
      ) : (
        <>
          {type === 'oidc' && <Field label="Role" isOptional value={role} onChange={setRole} />}
          <Button look="main" isBusy={isBusy}>
            Sign in
          </Button>
        </>
      )}
    </Form>
  )
}
