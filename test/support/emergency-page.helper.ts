/** Loads docs/emergency.md for the tests that run its commands. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export const PAGE: string = readFileSync(join(import.meta.dirname, '../../docs/emergency.md'), 'utf8')

export const LOST_MACHINE: string = PAGE.split('\n## ').find((one) => one.startsWith("An operator's machine")) ?? ''

/** Returns the command lines in a section of the page, without the leading `plenum` or comments. */
export function callsIn(text = ''): string[] {
  return [...text.matchAll(/^plenum (.+?)(?: +#.*)?$/gm)].map(([, call = '']) => call)
}
