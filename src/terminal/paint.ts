/**
 * Colour codes that the screen can distinguish from escape codes in untrusted text. Plenum's own codes contain a random
 * number that no input can guess. `forTerminal` converts Plenum's codes to real colour codes, and escapes every other
 * escape code.
 */
import { randomInt } from 'node:crypto'
import colors from 'picocolors'
import { printable } from '../base/text/printable.ts'
import type { Paint } from '../core/plan/index.ts'

const START = '\u001b['
/**
 * The random number that identifies Plenum's own colour codes. It must contain only digits, so that the table layout
 * still recognises the codes and gives them zero width.
 */
const KEY = String(randomInt(10 ** 13, 10 ** 14))
const ESCAPED_OWN_START = `${printable(START)}${KEY}`

export function paintFor(on: boolean): Paint {
  const { green, red, yellow, dim, bold } = colors.createColors(on)
  return { good: keyed(green), bad: keyed(red), warn: keyed(yellow), dim: keyed(dim), bold: keyed(bold) }
}

function keyed(color: (text: string) => string): (text: string) => string {
  const [open = '', close = ''] = color(' ').replaceAll(START, `${START}${KEY}`).split(' ')
  // Reopen the outer colour after each nested colour, because the nested colour's closing code also ends the outer
  // colour.
  return open === '' ? String : (text) => `${open}${text.replaceAll(close, `${close}${open}`)}${close}`
}

export function forTerminal(text: string): string {
  return printable(text).replaceAll(ESCAPED_OWN_START, START)
}
