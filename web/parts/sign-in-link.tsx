/** The link shown in place of an environment that the user is not signed in to. */
import { addressOf, here } from '../address.ts'
import { environmentOf } from '../vault/site.ts'

/**
 * For an environment that was never started, the link text is "Not started". The link then opens a screen that shows
 * the start command.
 */
export function SignInLink({ env }: { env: string }) {
  const isNew = environmentOf(env).store === 'none'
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
