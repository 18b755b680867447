/** The link shown in place of an environment that the user is not signed in to. */
import { addressOf, here } from '../address.ts'
import { localStoreOf } from '../vault/local.ts'

/** If the environment was never started, the link reads "Not started" and leads to the command that starts it. */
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
