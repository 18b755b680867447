/**
 * Shows the progress of long-running work on stderr. A terminal gets a bar with the rate and remaining time, and other
 * streams get a line every few seconds. Nothing is shown for work that finishes within half a second.
 */
import type { OutputStream } from './io.ts'

export interface Progress {
  update(done: number, total: number): void
  /** Clears the bar. */
  end(): void
}

export interface ProgressOptions {
  readonly label: string
  readonly quiet: boolean
  readonly stream: Pick<OutputStream, 'write' | 'isTTY' | 'columns'>
  /** The value of `TERM`. A `dumb` terminal cannot redraw a line. */
  readonly term?: string | undefined
  /** Returns the current time in Unix milliseconds. */
  readonly now?: () => number
}

/** No progress is shown for work that finishes within this time. */
const SILENT_MS = 500
const REDRAW_MS = 100
const LINE_MS = 5000
const BAR_WIDTH = 24
/** The minimum width of the bar on a narrow terminal. */
const MIN_BAR_WIDTH = 4

export function startProgress({ label, quiet, stream, term, now = Date.now }: ProgressOptions): Progress {
  const redraws = stream.isTTY === true && term !== 'dumb'
  const started = now()
  let drawn = started + SILENT_MS - REDRAW_MS
  let shown = false

  return {
    update(done, total) {
      const time = now()
      if (quiet || time - started < SILENT_MS) return
      if (time - drawn < (redraws ? REDRAW_MS : LINE_MS)) return
      drawn = time
      const seconds = (time - started) / 1000
      if (redraws) {
        // A terminal without a size reports 0 columns.
        const room = (stream.columns || 80) - 1
        stream.write(`\r\u001b[2K${cutTo(room, renderProgress(label, done, total, seconds, room))}`)
        shown = true
      } else {
        stream.write(`${renderProgress(label, done, total, seconds)}\n`)
      }
    },
    end() {
      if (shown) stream.write('\r\u001b[2K')
      shown = false
    },
  }
}

/** Drops the figures that do not fit, instead of cutting one in the middle. */
function cutTo(room: number, line: string): string {
  const gap = line.lastIndexOf('  ', room)
  return line.slice(0, line.length <= room || gap === -1 ? room : gap)
}

/**
 * Renders a line such as `apply  [======------]  120/240  300/s  0:01 left`. The bar shrinks so that the line fits in
 * `room` columns.
 */
export function renderProgress(
  label: string,
  done: number,
  total: number,
  seconds: number,
  room: number = Number.POSITIVE_INFINITY,
): string {
  const share = total === 0 ? 1 : done / total
  const rate = seconds === 0 ? 0 : done / seconds
  const left = rate === 0 ? undefined : Math.ceil((total - done) / rate)
  const time = left === undefined ? '' : `  ${Math.floor(left / 60)}:${String(left % 60).padStart(2, '0')} left`
  const numbers = `${done}/${total}  ${rate.toFixed(0)}/s${time}`
  const width = Math.max(MIN_BAR_WIDTH, Math.min(BAR_WIDTH, room - `${label}  []  ${numbers}`.length))
  const filled = Math.round(share * width)
  return `${label}  [${'='.repeat(filled)}${'-'.repeat(width - filled)}]  ${numbers}`
}
