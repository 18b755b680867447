/**
 * Shows a new invite link. Anyone with the link can claim the account. As a precaution, the link is not clickable and
 * is hidden after two minutes.
 */
import { useState } from 'preact/hooks'
import { isLoopbackHost } from '../../src/base/text/index.ts'
import type { GrantResult } from '../../src/features/ui/routes/people.ts'
import { MINUTE, timeText } from '../format.ts'
import { Button } from '../parts/controls.tsx'
import { useAction, useNow, useWindowEvent } from '../parts/hooks.ts'
import { Command, ErrorNotice, Notice } from '../parts/notices.tsx'
import { Copied, Countdown } from '../parts/values.tsx'
import { environmentOf } from '../vault/site.ts'

const SHOWN_FOR = 2 * MINUTE

interface LinkProps {
  readonly env: string
  readonly name: string
  readonly link: NonNullable<GrantResult['link']>
}

export function InviteLink({ env, name, link: { url, expiresAt } }: LinkProps) {
  const [until, setUntil] = useState(() => Date.now() + SHOWN_FOR)
  const [isCopied, setCopied] = useState(false)
  const { run, error } = useAction()
  useWindowEvent('pagehide', () => setUntil(0))
  // Check the current time instead of setting a timeout, because timers pause while the machine sleeps.
  const isShown = useNow(1000) < until
  const isLocal = isLoopbackHost(location.hostname)
  const isLocalVault = ['embedded', 'service'].includes(environmentOf(env).kind)
  return (
    <>
      <p>
        Send <b>{name}</b> this invite link privately. It works once, and expires {timeText(expiresAt)}.
      </p>
      {isShown ? (
        <div class="invite-link">
          <code translate={false}>{url}</code>
          <Button look="main" onClick={() => run(() => navigator.clipboard.writeText(url).then(() => setCopied(true)))}>
            Copy link
          </Button>
          <small>
            Hidden in <Countdown until={until} />, and not shown again.
          </small>
        </div>
      ) : (
        <Notice>The link is now hidden but still works. If you did not copy it, use “New link”.</Notice>
      )}
      <ErrorNotice error={error} />
      {isCopied && <Copied what="the invite link" onCleared={() => setCopied(false)} />}
      {isLocal && (
        <Notice tone="warn">
          This link points at {location.hostname}, so a colleague cannot open it on another machine.{' '}
          {isLocalVault
            ? `The Vault for ${env} also runs on this machine, so your colleague needs an SSH tunnel to port ${location.port}.`
            : 'They can accept the invite with the command below.'}
        </Notice>
      )}
      {!isLocalVault && (
        <div class="field">
          <p class="quiet">
            To accept the invite without a browser, they can run this in a clone of the hub’s repository and paste the
            link:
          </p>
          <Command text={`plenum login --invite -e ${env}`} />
        </div>
      )}
    </>
  )
}
