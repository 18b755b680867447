/** Follows a guide in docs/operate on test hosts, as a person at a terminal would. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { parse, stringify } from 'yaml'
import { root } from '../../scripts/setup.mjs'
import type { Answer, Host } from './hosts.helper.ts'

export const ADMIN_PASSWORD = 'canary-password-of-admin'

export interface Block {
  readonly language: string
  readonly text: string
}

/** Returns the page from one heading, or from its top, up to another heading, or up to the next one of that level. */
export function pagePart(file: string, { from, to = '## ' }: { from?: string; to?: string }): string {
  const page = readFileSync(join(root, 'docs', file), 'utf8')
  const start = from === undefined ? 0 : page.indexOf(`\n${from}\n`)
  const end = page.indexOf(`\n${to}`, start + 1)
  if (start < 0 || end < 0) throw new Error(`${file} has no heading ${start < 0 ? from : to}`)
  return page.slice(start, end + 1)
}

export function blocksIn(markdown: string): Block[] {
  const found = markdown.matchAll(/^( *)```(\w*).*\n([^]*?)^\1```$/gm)
  return [...found].map(([, indent = '', language = '', text = '']) => ({
    language,
    text: text.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  }))
}

/** One line is one command. A pipe counts as one, but a line that hides several commands is an error. */
export function commandsIn(blocks: readonly Block[]): string[] {
  const lines = blocks.flatMap(({ language, text }) =>
    language === 'sh' ? text.replaceAll('\\\n', '').split('\n') : [],
  )
  const commands = lines.map((line) => line.replace(/(?:^|\s)#.*/, '').trim()).filter((line) => line !== '')
  expect(commands.filter((command) => /;|&&|\|\||\$\(/.test(command))).toEqual([])
  return commands
}

/** Agrees to every question, and types the administrator's password. */
export const agree: Answer = (shown) => {
  const question = /[◆*] {2}(.*)\n[^◇]*$/.exec(shown)?.[0] ?? ''
  if (/Yes \/ /.test(question)) return 'y'
  return /password/i.test(question) ? `${ADMIN_PASSWORD}\r` : undefined
}

type Tree = Record<string, unknown>
const isTree = (value: unknown): value is Tree => typeof value === 'object' && value !== null && !Array.isArray(value)

function merged(base: unknown, more: unknown): unknown {
  if (!isTree(base) || !isTree(more)) return more
  return { ...base, ...Object.fromEntries(Object.entries(more).map(([key, value]) => [key, merged(base[key], value)])) }
}

/** Adds settings to the plenum.yaml on the operator's machine. */
export async function declare(laptop: Host, settings: unknown): Promise<void> {
  const { stdout } = await laptop.run('touch plenum.yaml; cat plenum.yaml')
  await laptop.run('cat >plenum.yaml', { stdin: stringify(merged(parse(stdout), settings)) })
}

export interface Changes {
  /** Adds options such as lifetimes to a command. */
  readonly command?: (command: string) => string
  /** Added to plenum.yaml after each of the guide's YAML blocks. */
  readonly settings?: unknown
  /** Answers questions that `agree` does not know. */
  readonly answer?: Answer
}

/** Runs the commands and adds the YAML to plenum.yaml, in the guide's order. Returns what the terminal showed. */
export async function follow(laptop: Host, blocks: readonly Block[], changes: Changes = {}): Promise<string> {
  let transcript = ''
  const filled = (text: string) => text.replaceAll('age1…', /\bage1\w{58}\b/.exec(transcript)?.[0] ?? 'age1…')
  for (const block of blocks) {
    if (block.language === 'yaml') await declare(laptop, merged(parse(filled(block.text)), changes.settings ?? {}))
    for (const command of commandsIn([block])) {
      const line = filled(changes.command?.(command) ?? command)
      const shown = `$ ${line}\n${await laptop.type(line, (asked) => changes.answer?.(asked) ?? agree(asked))}`
      if (process.env['PLENUM_TEST_TRANSCRIPT']) process.stderr.write(shown)
      transcript += shown
    }
  }
  return transcript
}
