/** Shown in place of an environment that the person is not signed in to. */
import { addressOf, here } from '../address.ts'
import { localStoreOf } from '../vault/local.ts'

/** An environment that was never started says so, and the link leads to the command that starts it. */
export function SignInLink({ env }: { env: string }) {
  const isNew = localStoreOf(env) === 'none'
  return (
    <a
      class="sign-in-link"
      href={addressOf('sign-in', { env, to: here() })}
      aria-label={isNew ? `Not started: ${env}` : `Sign in to ${env}`}
      title={isNew ? `Start it with plenum up -e ${env}` : undefined}
    >
      {isNew ? 'Not started' : 'Sign in'}
    </a>
  )
}
