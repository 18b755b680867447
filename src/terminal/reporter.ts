/**
 * Shows an operation's events on the command line: warnings, progress, and errors from an embedded server in this
 * process.
 *
 * A problem such as a full disk can cause the same server error on every request, so each server error is shown at most
 * once a minute.
 */
import type { FilePosition } from '../base/findings/index.ts'
import type { OperationEvent } from '../core/runtime/observer.ts'
import type { Io } from './io.ts'
import { type Progress, startProgress } from './progress.ts'
import { logEventOf, onceAMinute } from './server-events.ts'

/** The methods of `Screen` that print warnings and errors. */
export interface Messages {
  readonly io: Io
  readonly quiet: boolean
  /**
   * Prints a warning to stderr. `-q` suppresses it unless `isUrgent` is set. `code` is the warning's code in
   * docs/reference/errors.md, if any.
   */
  warn(text: string, hint?: string, code?: string, isUrgent?: boolean): void
  /** Prints an error to stderr, even with `-q`. */
  fail(message: string, hint?: string, code?: string): void
  /** In GitHub Actions, emits an annotation, so that GitHub shows the message next to the affected line. */
  annotate(severity: 'error' | 'warning', code: string, text: string, at: FilePosition | undefined): void
}

export function createReporter(screen: Messages, now: () => number = Date.now): (event: OperationEvent) => void {
  const bars = new Map<string, Progress>()
  const isNew = onceAMinute(now)
  return (event) => {
    switch (event.kind) {
      case 'warning':
        screen.warn(event.text, event.hint, event.code, event.isUrgent)
        screen.annotate('warning', event.code ?? '', event.text, event.at)
        return
      case 'progress': {
        const bar =
          bars.get(event.step) ??
          startProgress({
            label: event.step,
            quiet: screen.quiet,
            stream: screen.io.stderr,
            term: screen.io.env['TERM'],
          })
        bars.set(event.step, bar)
        bar.update(event.done, event.total)
        return
      }
      case 'step-ended':
        bars.get(event.step)?.end()
        bars.delete(event.step)
        return
      case 'server': {
        const news = logEventOf(event.event)
        if (!isNew(news)) return
        if (news.level === 'error') screen.fail(news.text)
        if (news.level === 'warn') screen.warn(news.text)
        return
      }
      // Ignore these events here, because each command prints them in its own format.
      case 'connected':
      case 'planned':
      case 'applied':
      case 'declared':
    }
  }
}
