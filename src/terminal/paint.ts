/**
 * Colours terminal output without letting untrusted text inject escape codes. Plenum tags its own colour codes with an
 * unguessable random number. Before printing, `forTerminal` turns the tagged codes into real ones and neutralizes all
 * other escape codes.
 */
import { randomInt } from 'node:crypto'
import colors from 'picocolors'
import { printable } from '../base/text/printable.ts'
import type { Paint } from '../core/plan/index.ts'

const START = '\u001b['
/**
 * The random number that Plenum inserts into its own colour codes to identify them. It must contain only digits. With
 * any other character, the table layout would count a colour code as visible text.
 */
const KEY = String(randomInt(10 ** 13, 10 ** 14))
const ESCAPED_OWN_START = `${printable(START)}${KEY}`

export function paintFor(on: boolean): Paint {
  const { green, red, yellow, dim, bold } = colors.createColors(on)
  return { good: keyed(green), bad: keyed(red), warn: keyed(yellow), dim: keyed(dim), bold: keyed(bold) }
}

function keyed(color: (text: string) => string): (text: string) => string {
  const [open = '', close = ''] = color(' ').replaceAll(START, `${START}${KEY}`).split(' ')
  // Restart this colour after each coloured span inside the text. The code that ends the inner colour also ends the
  // outer one.
  return open === '' ? String : (text) => `${open}${text.replaceAll(close, `${close}${open}`)}${close}`
}

export function forTerminal(text: string): string {
  return printable(text).replaceAll(ESCAPED_OWN_START, START)
}
