/**
 * Warns before sessions expire. The user signs in again in a dialog, so that unsaved input on the current screen is
 * preserved.
 */
import { useState } from 'preact/hooks'
import { mayLeave } from '../address.ts'
import { Button } from '../parts/controls.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { useNow } from '../parts/hooks.ts'
import { Notice } from '../parts/notices.tsx'
import { sessions } from '../vault/session.ts'
import { MINUTE } from '../format.ts'
import { SignInCommand, SignInForm } from './sign-in.tsx'

/**
 * Shows the expiry notice or dialog for one environment at a time, starting with `current`. One sign-in link can start
 * sessions in several environments, and those sessions all expire together.
 */
export function Expiry({ current, onSignOut }: { current: string; onSignOut: (environments: string[]) => void }) {
  const now = useNow(5000)
  const [renewing, setRenewing] = useState<string>()
  const soon = [...sessions]
    .map(([env, { id, endsAt, hasEnded }]) => ({ env, id, left: hasEnded ? 0 : endsAt - now }))
    .filter(({ left }) => left <= 5 * MINUTE)
    .sort((a, b) => Number(b.env === current) - Number(a.env === current))
  const expired = soon.filter(({ left }) => left <= 0)
  const first = expired[0] ?? soon[0]
  if (first === undefined) return null
  const { env, id } = first
  const names = (expired.length > 0 ? expired : soon).map((one) => one.env)
  if (expired.length === 0 && renewing !== id) {
    return (
      <Notice tone="warn">
        <span>
          Your session in {names.join(', ')} expires in {Math.ceil(Math.min(...soon.map(({ left }) => left)) / MINUTE)}{' '}
          min.
        </span>
        <Button look="link" onClick={() => setRenewing(id)}>
          Sign in again
        </Button>
      </Notice>
    )
  }
  const close = expired.length > 0 ? undefined : () => setRenewing(undefined)
  return (
    <Dialog key={id} title={`Your session in ${env} ${close ? 'expires soon' : 'has expired'}`} onClose={close}>
      <p>Your unsaved changes are kept while you sign in again.</p>
      <SignInCommand env={env} />
      <SignInForm env={env} />
      <Button look="link" onClick={close ?? (() => mayLeave() && onSignOut(names))}>
        {close ? 'Not now' : `Sign out of ${names.join(', ')}`}
      </Button>
    </Dialog>
  )
}
