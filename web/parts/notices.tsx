/** Small status components: an age, an environment tag, a command, an error and a loading indicator. */
import { useEffect, useState } from 'preact/hooks'
import type { ListedEntry } from '../../src/features/ui/routes/describe.ts'
import { ageText, messageOf, sentence, timeText } from '../format.ts'
import { isPassing, isRequestFailure } from '../vault/request.ts'
import { isSignedInAgain } from '../vault/session.ts'
import { site } from '../vault/site.ts'
import { Button, type WithChildren } from './controls.tsx'
import { type Loaded, RETRY_DELAY_MS } from './hooks.ts'

export function Age({ of: { version, at, by } }: { of: NonNullable<ListedEntry['written']> }) {
  return (
    <span class="age" title={`Version ${version}, ${timeText(at)}${by ? `, by ${by}` : ''}`}>
      {ageText(Date.now() - at)}
    </span>
  )
}

export function Tag({ env }: { env: string }) {
  return (
    <span class={/^prod(?:uction)?$/.test(env) ? 'tag filled' : 'tag'} title={env}>
      {env}
    </span>
  )
}

export function Notice({ tone, children }: WithChildren & { tone?: 'warn' | 'bad' }) {
  return (
    <div class={`notice ${tone ?? ''}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  )
}

/** Shows the server's warnings. */
export function Notices({ texts }: { texts: readonly string[] }) {
  return (
    <>
      {texts.map((text) => (
        <Notice key={text} tone="warn">
          <span>
            <Prose text={sentence(text)} />
          </span>
        </Notice>
      ))}
    </>
  )
}

/** A button that copies `text` to the clipboard. Do not use it for secrets. */
function Copy({ text, children }: WithChildren & { text: string }) {
  const [outcome, setOutcome] = useState<string>()
  const copy = () =>
    void navigator.clipboard.writeText(text).then(
      () => setOutcome('Copied'),
      () => setOutcome('The browser blocked copying'),
    )
  return (
    <Button look="link" onClick={copy}>
      {outcome ?? children}
    </Button>
  )
}

export function Command({ text }: { text: string }) {
  return (
    <span class="command">
      <code>{text}</code> <Copy text={text}>Copy</Copy>
    </span>
  )
}

export function ErrorNotice({
  error,
  owner,
  children,
}: WithChildren & { error: unknown; owner?: string | null | undefined }) {
  if (error === undefined) return null
  if (isSignedInAgain(error))
    return (
      <Notice>
        <span>You are signed in again. Repeat your last step. {children}</span>
      </Notice>
    )
  const isDenied = isRequestFailure(error, 'denied')
  return (
    <Notice tone={isDenied || isRequestFailure(error, 'absent') ? 'warn' : 'bad'}>
      <span>
        <Prose text={messageOf(error)} /> {isDenied && owner && `The entry belongs to ${owner}.`} {children}
      </span>
      {isDenied && (
        <Copy
          text={`Please give me access to the hub ${site.hub}. ${location.href} shows this error: ${messageOf(error)}`}
        >
          Copy access request
        </Copy>
      )}
    </Notice>
  )
}

/**
 * Shows a loading indicator, or the error if loading failed. The indicator appears after a short delay, to avoid
 * flicker.
 */
export function Pending({ of: { value, error } }: { of: Loaded<unknown> }) {
  const [isLate, setLate] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setLate(true), 150)
    return () => clearTimeout(timer)
  }, [])
  if (error !== undefined)
    return <ErrorNotice error={error}>{isPassing(error) && `Retrying every ${RETRY_DELAY_MS / 1000} s.`}</ErrorNotice>
  return value === undefined && isLate ? (
    <div class="bars" role="status" aria-label="Loading">
      <i />
      <i />
      <i />
    </div>
  ) : null
}

/** Renders a CLI message, formatting text between backticks as code. */
export function Prose({ text }: { text: string }) {
  return <>{text.split('`').map((part, index) => (index % 2 === 1 ? <code>{part}</code> : part))}</>
}
