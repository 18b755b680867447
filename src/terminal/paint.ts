/**
 * Colours that the screen can tell from escape codes in a user's text. A painted text carries codes with a random
 * number in them, which no file can know. `forTerminal` turns these into real codes and escapes all others.
 */
import { randomInt } from 'node:crypto'
import colors from 'picocolors'
import { printable } from '../base/text/printable.ts'
import type { Paint } from '../core/plan/index.ts'

const START = '\u001b['
/** Digits only, so that tables still recognise a colour code and give it no width. */
const KEY = String(randomInt(10 ** 13, 10 ** 14))
const ESCAPED_OWN_START = `${printable(START)}${KEY}`

export function paintFor(on: boolean): Paint {
  const { green, red, yellow, dim, bold } = colors.createColors(on)
  return { good: keyed(green), bad: keyed(red), warn: keyed(yellow), dim: keyed(dim), bold: keyed(bold) }
}

function keyed(color: (text: string) => string): (text: string) => string {
  const [open = '', close = ''] = color(' ').replaceAll(START, `${START}${KEY}`).split(' ')
  // A nested colour must not end the outer one.
  return open === '' ? String : (text) => `${open}${text.replaceAll(close, `${close}${open}`)}${close}`
}

export function forTerminal(text: string): string {
  return printable(text).replaceAll(ESCAPED_OWN_START, START)
}
