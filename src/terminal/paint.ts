/**
 * Colours terminal output without letting untrusted text inject escape codes. Plenum tags its own colour codes with an
 * unguessable random number. Before printing, `forTerminal` turns the tagged codes into real ones and neutralizes all
 * other escape codes.
 */
import { randomInt } from 'node:crypto'
import { styleText } from 'node:util'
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
  const keyed = (style: Style) => (on ? keyedStyle(style) : String)
  return { good: keyed('green'), bad: keyed('red'), warn: keyed('yellow'), dim: keyed('dim'), bold: keyed('bold') }
}

type Style = Parameters<typeof styleText>[0]

function keyedStyle(style: Style): (text: string) => string {
  const styled = styleText(style, ' ', { validateStream: false })
  const [open = '', close = ''] = styled.replaceAll(START, `${START}${KEY}`).split(' ')
  // Restart this colour after each coloured span inside the text. The code that ends the inner colour also ends the
  // outer one.
  return (text) => `${open}${text.replaceAll(close, `${close}${open}`)}${close}`
}

export function forTerminal(text: string): string {
  return printable(text).replaceAll(ESCAPED_OWN_START, START)
}
