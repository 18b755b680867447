/**
 * Prompts for one answer in the terminal. The prompt and the input are shown on one line of stderr.
 *
 * Invariant: pasted text is always read in full, so that none of it spills into the next prompt or the shell.
 */
import { StringDecoder } from 'node:string_decoder'
import { S_BAR, S_PASSWORD_MASK, symbol } from '@clack/prompts'
import { interruptible } from './interrupt.ts'
import type { Io } from './io.ts'
import { EMPTY_LINE, type Line, pause, receive, textOf } from './line-editor.ts'

/**
 * Input counts as paused after this long without a new character. This is longer than the gaps within a paste, but
 * short enough that the user notices no delay after pressing Enter.
 */
const PAUSE_MS = 150

const BRACKETED_PASTE = { on: '\u001B[?2004h', off: '\u001B[?2004l' }
const CLEAR_LINE = '\r\u001B[K'

/** Prompts for one answer. Returns undefined if the user cancels or the terminal closes. */
export async function prompt(question: string, isSecret: boolean, io: Io): Promise<string | undefined> {
  const { stdin, stderr } = io
  const draw = (line: Line) => stderr.write(`${CLEAR_LINE}${S_BAR}  ${display(line, isSecret, stderr.columns || 80)}`)
  const restore = () => {
    stderr.write(`${stderr.isTTY === true ? BRACKETED_PASTE.off : ''}\n`)
    stdin.setRawMode?.(false)
  }
  // Turn off echo before the question appears.
  stdin.setRawMode?.(true)
  process.once('exit', restore)
  try {
    stderr.write(`${stderr.isTTY === true ? BRACKETED_PASTE.on : ''}${S_BAR}\n${symbol('active')}  ${question}\n`)
    draw(EMPTY_LINE)
    const line = await interruptible((signal) => readLine(stdin, draw, signal))
    return line?.end === 'submit' ? textOf(line) : undefined
  } finally {
    process.off('exit', restore)
    restore()
  }
}

function readLine(stdin: Io['stdin'], draw: (line: Line) => void, signal: AbortSignal): Promise<Line | undefined> {
  const decoder = new StringDecoder('utf8')
  let line = EMPTY_LINE
  let timer: NodeJS.Timeout | undefined
  let check: NodeJS.Immediate | undefined
  return new Promise((resolve) => {
    const stopWaiting = () => {
      clearTimeout(timer)
      clearImmediate(check)
    }
    const finish = (result: Line | undefined) => {
      stopWaiting()
      stdin.off('data', onData).off('end', onClose).off('error', onClose).pause()
      resolve(result)
    }
    const onClose = () => finish(undefined)
    const onPause = () => {
      line = pause(line)
      draw(line)
      if (line.end !== undefined) finish(line)
    }
    const onData = (chunk: Buffer | string) => {
      line = receive(line, decoder.write(chunk))
      // Show the line count only after a multi-line paste has ended. If the count appeared earlier, the user might
      // press Enter during the paste. Without bracketed paste, that Enter would be mistaken for a pasted line break.
      if (!line.isInBurst || !textOf(line).includes('\n')) draw(line)
      stopWaiting()
      // On a busy machine, the timer can fire while input is still waiting to be read. A `setImmediate` callback runs
      // after that input has been read.
      timer = setTimeout(() => {
        check = setImmediate(onPause)
      }, PAUSE_MS)
    }
    signal.addEventListener('abort', onClose)
    stdin.on('data', onData).on('end', onClose).on('error', onClose).resume()
  })
}

/**
 * Returns the text to show after the prompt: the part of the input around the cursor. Multi-line input is often a
 * private key, so only its line count is shown.
 */
function display(line: Line, isSecret: boolean, columns: number): string {
  const width = Math.max(columns - 4, 10)
  const text = textOf(line)
  if (text.includes('\n')) {
    const count = text.replace(/\n$/, '').split('\n').length
    const keys = line.end === undefined ? ' (Enter to accept, Ctrl-U to clear)' : ''
    return `${count} ${count === 1 ? 'line' : 'lines'} pasted${keys}`.slice(0, width)
  }
  const shown = (part: string) => part.replaceAll(isSecret ? /./gsu : /\p{Cc}/gu, isSecret ? S_PASSWORD_MASK : ' ')
  const before = shown(line.before).slice(-width)
  const after = shown(line.after).slice(0, width - before.length)
  // Saves and restores the position of the cursor.
  return after === '' ? before : `${before}\u001B7${after}\u001B8`
}
