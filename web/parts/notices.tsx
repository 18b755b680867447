/** Small status components: an age, an environment tag, a command, an error and a loading indicator. */
import { useEffect, useState } from 'preact/hooks'
import type { Version } from '../model/entry.ts'
import { isRefusal } from '../vault/request.ts'
import { isSignedInAgain } from '../vault/session.ts'
import { site } from '../vault/site.ts'
import { ageText, messageOf, timeText } from '../words.ts'
import { type Around, Button } from './controls.tsx'
import { ASK_AGAIN_AFTER, type Loaded } from './hooks.ts'

export function Age({ of: version }: { of: Version }) {
  const { at, by } = version.origin ?? version
  return (
    <span class="age" title={`Version ${version.number}, ${timeText(at)}${by ? `, by ${by}` : ''}`}>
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

export function Notice({ tone, children }: Around & { tone?: 'warn' | 'bad' }) {
  return (
    <div class={`notice ${tone ?? ''}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {children}
    </div>
  )
}

/** A button that copies `text` to the clipboard. Do not use it for secrets. */
function Copy({ text, children }: Around & { text: string }) {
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

export function Trouble({ error, owner, children }: Around & { error: unknown; owner?: string | null | undefined }) {
  if (error === undefined) return null
  if (isSignedInAgain(error))
    return (
      <Notice>
        <span>You are signed in again. Repeat your last step. {children}</span>
      </Notice>
    )
  const isDenied = isRefusal(error, 'denied')
  return (
    <Notice tone={isDenied || isRefusal(error, 'absent') ? 'warn' : 'bad'}>
      <span>
        {messageOf(error)} {isDenied && owner && `The entry belongs to ${owner}.`} {children}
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
    return <Trouble error={error}>{isRefusal(error, 'away') && `Retrying every ${ASK_AGAIN_AFTER / 1000} s.`}</Trouble>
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
