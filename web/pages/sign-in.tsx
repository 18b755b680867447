/** The Sign in screen: shows the form, and handles links from `plenum ui` and redirects from an identity provider. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { addressOf, destination, idToken, parameter, replace, setParameter, takeWrapped } from '../address.ts'
import { Button, Choice, Field, Form, Select } from '../parts/controls.tsx'
import { useAction, useLoad, useTitle } from '../parts/hooks.ts'
import { Command, ErrorNotice, Pending } from '../parts/notices.tsx'
import { prefer, sessions } from '../vault/session.ts'
import {
  type SignInMethod,
  defaultSignInMethods,
  finishSsoSignIn,
  listSignInMethods,
  signIn,
  signInWithLink,
  startSsoSignIn,
} from '../vault/sign-in.ts'
import { ENVIRONMENTS, environmentOf, site } from '../vault/site.ts'

const METHOD_LABELS = { userpass: 'Password', oidc: 'SSO', token: 'Token', approle: 'AppRole' }

export function SignIn({ returnsTo }: { returnsTo?: string }) {
  useTitle('Sign in')
  const env = ENVIRONMENTS.find((one) => one === parameter('env')) ?? returnsTo ?? site.environment
  const [link] = useState(() =>
    ENVIRONMENTS.flatMap((one) => {
      const wrapped = takeWrapped(one === env ? undefined : one)
      return wrapped === null ? [] : [[one, wrapped] as const]
    }),
  )
  const [isArriving, setArriving] = useState(link.length > 0)
  const arrival = useAction()
  const wanted = parameter('to')
  const proceed = (to = wanted) => replace(destination(to))
  useLayoutEffect(() => {
    if (link.length > 0) {
      prefer(env)
      arrival.run(() => signInWithLink(link).finally(() => setArriving(false)))
    } else if (returnsTo !== undefined) {
      arrival.run(() => finishSsoSignIn(returnsTo, parameter('state'), parameter('code'), idToken()).then(proceed))
      replace(location.pathname)
    }
  }, [])
  const hasLinkFailed = arrival.error !== undefined
  // Leave this screen as soon as the tab has a token, unless the sign-in link failed. After a failed link, another tab
  // may still supply a token, but the user needs to see the error.
  const isDone =
    sessions.has(env) && !isArriving && !arrival.isBusy && !hasLinkFailed && returnsTo === undefined && !isSsoTab()
  useLayoutEffect(() => {
    if (isDone) queueMicrotask(proceed)
  }, [isDone])
  if (arrival.isBusy || isArriving || isDone) return <Pending of={{}} />
  const store = environmentOf(env).store
  return (
    <div class="door stack">
      <div>
        <h1>Sign in to {site.hub}</h1>
        {store === undefined && <code class="quiet">{environmentOf(env).address}</code>}
      </div>
      <ErrorNotice error={arrival.error}>
        {sessions.has(env) && <a href={destination(wanted)}>Continue as {sessions.get(env)?.name}</a>}
      </ErrorNotice>
      {ENVIRONMENTS.length > 1 && (
        <Select label="Environment" value={env} options={ENVIRONMENTS} onChange={(one) => setParameter('env', one)} />
      )}
      {store === 'none' ? (
        <div class="by-command">
          <p>
            <b>{env}</b> has not been started on this machine. To start it and sign in, run:
          </p>
          <Command text={`plenum up -e ${env} --detach`} />
          <Command text={`plenum ui -e ${env}`} />
        </div>
      ) : (
        <>
          <SignInCommand env={env} />
          <SignInForm key={env} env={env} onDone={() => proceed()} />
        </>
      )}
    </div>
  )
}

/**
 * Shows the `plenum ui` command for signing in. The command opens a new tab, which shares its sessions with the current
 * tab.
 */
export function SignInCommand({ env }: { env: string }) {
  if (!site.isLocal) return null
  return (
    <div class="by-command">
      <p>To sign in with the credentials that the CLI uses, run:</p>
      <Command text={`plenum ui -e ${env}`} />
    </div>
  )
}

/** Returns whether this tab was opened only to complete an SSO sign-in on behalf of another tab. */
export function isSsoTab(): boolean {
  return parameter('way') === 'sso'
}

/**
 * The sign-in form. Omit `onDone` when showing the form in a dialog. SSO then opens in a new tab, because redirecting
 * the current tab would discard unsaved input.
 */
export function SignInForm({ env, onDone }: { env: string; onDone?: () => void }) {
  const listed = useLoad(() => listSignInMethods(env))
  const methods = listed.value ?? defaultSignInMethods(env)
  const [chosen, setChosen] = useState<SignInMethod>(
    isSsoTab() ? { type: 'oidc', mount: '' } : defaultSignInMethods(env)[0],
  )
  const method =
    methods.find(({ mount }) => mount === chosen.mount) ?? methods.find(({ type }) => type === chosen.type) ?? chosen
  const { type, mount } = method
  const [name, setName] = useState('')
  const [secret, setSecret] = useState('')
  const [role, setRole] = useState(environmentOf(env).oidcRole)
  const { run, isBusy, error } = useAction()
  const submit = () =>
    run(() =>
      type === 'oidc'
        ? startSsoSignIn(env, mount, role, parameter('to'))
        : signIn(env, type, mount, name.trim(), secret).then(onDone),
    )
  const options = methods.map(
    (one, index) => [one, methods[index - 1]?.type === one.type ? one.mount : METHOD_LABELS[one.type]] as const,
  )
  return (
    <Form look="stack first" onSubmit={submit}>
      <Choice
        label="Sign-in method"
        value={method}
        options={options}
        onChange={(one) => {
          setChosen(one)
          setSecret('')
        }}
      />
      {type === 'userpass' && <Field label="Username" fill="username" value={name} onChange={setName} />}
      {type === 'approle' && <Field label="Role ID" value={name} onChange={setName} />}
      {type !== 'oidc' && (
        <Field
          label={type === 'approle' ? 'Secret ID' : METHOD_LABELS[type]}
          isSecret
          fill={type === 'userpass' ? 'current-password' : 'off'}
          value={secret}
          onChange={setSecret}
        />
      )}
      <ErrorNotice error={error ?? listed.error} />
      {type === 'oidc' && onDone === undefined ? (
        <p>
          <a target="_blank" href={addressOf('sign-in', { env, way: 'sso' })}>
            Open a new tab to sign in
          </a>
          . This tab will keep your changes and be signed in too.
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
