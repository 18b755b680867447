/**
 * Posts the monitor's alerts to a webhook. It needs nothing from Vault, so it works while that is sealed.
 *
 * Invariants: the URL is a secret, so no message contains it. What could not be posted is posted in the next round.
 */
import { usageError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { HttpError, sendRequest } from '../../base/system/http.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import type { JobResult } from '../../hub/formats/heartbeat-format.ts'
import { type Firing, titleOf } from './model/alerts.ts'
import { resultAfter } from './model/jobs.ts'
import { nextOnsets, noticeLines, noticesOf, type Onsets, slackBody } from './model/notices.ts'

export const WEBHOOK_VARIABLE = 'PLENUM_WEBHOOK_URL'

const TIMEOUT_MS = 10_000

/** @throws {CommandError} */
export function webhookUrl(given: string | undefined): Sensitive<string> | undefined {
  if (!given) return undefined
  const protocol = URL.parse(given)?.protocol
  if (protocol === 'https:' || (protocol === 'http:' && isLoopback(given))) return sensitive(given)
  throw usageError(`${WEBHOOK_VARIABLE} is not an https URL`, 'plain http works only for a program on the same machine')
}

export class Webhook {
  readonly #url: Sensitive<string>
  readonly #heading: string
  readonly #posted = new Set<string>()
  #onsets: Onsets = new Map()
  #isGreeted = false
  #isSending = false
  #result: JobResult | undefined

  /** `heading` names the hub and its environment. */
  constructor(url: Sensitive<string>, heading: string) {
    this.#url = url
    this.#heading = heading
  }

  /** Undefined until the first post has been tried. */
  result(): JobResult | undefined {
    return this.#result
  }

  /** The first message says that the monitor has started, which shows that the URL works. */
  async tell(firing: readonly Firing[], signal: AbortSignal, now: number = performance.now()): Promise<void> {
    this.#onsets = nextOnsets(this.#onsets, firing, now)
    const notices = noticesOf(firing, this.#onsets, this.#posted, now)
    const lines = [...(this.#isGreeted ? [] : ['the monitor has started']), ...noticeLines(notices)]
    if (lines.length === 0 || this.#isSending) return
    this.#isSending = true
    const error = await this.#post([`Plenum, ${this.#heading}:`, ...lines], signal).finally(
      () => (this.#isSending = false),
    )
    this.#result = resultAfter(this.#result, error, Date.now())
    if (error !== undefined) return
    this.#isGreeted = true
    for (const one of notices.started) this.#posted.add(titleOf(one))
    for (const title of notices.ended) this.#posted.delete(title)
  }

  /** Returns why the post failed. */
  async #post(lines: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    try {
      const { ok, status } = await sendRequest(this.#url.reveal(), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: slackBody(lines),
        signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
      })
      return ok ? undefined : `the webhook responded with status ${status}`
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      return `the webhook is unreachable (${error.code})`
    }
  }
}
