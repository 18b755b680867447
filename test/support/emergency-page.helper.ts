/** Loads the incident guide and the steps for a lost machine, for the tests that run their commands. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const read = (page: string): string => readFileSync(join(import.meta.dirname, '../../docs', page), 'utf8')

export const PAGE: string = read('operate/incidents.md')

const referenceSections = read('reference/backups.md').split('\n## ')

export const LOST_MACHINE: string = referenceSections.find((one) => one.startsWith('Lost operator machine')) ?? ''

/** Returns the command lines in a section of the page, without the leading `plenum` or comments. */
export function callsIn(text = ''): string[] {
  return [...text.matchAll(/^plenum (.+?)(?: +#.*)?$/gm)].map(([, call = '']) => call)
}
