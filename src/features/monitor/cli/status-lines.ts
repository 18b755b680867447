/** Formats the output of `plenum status`. Pure. */
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { SECTIONS, type StatusFinding, type StatusSection } from '../../../hub/formats/status-format.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import type { Brief } from '../model/brief.ts'

const WIDTH = 80
const MAX_SHOWN = 10
const INDENT = ' '.repeat('ok  Credentials  '.length)

const MARKS = { ok: 'ok', problem: '!!', 'not-checked': '??', note: '--' } as const

type Style = Pick<Screen, 'paint'>

export function verdictOf({ problems, warnings }: Brief): string {
  const count = ({ length }: readonly unknown[], noun: string) => (length === 0 ? [] : [plural(length, noun)])
  return [...count(problems, 'problem'), ...count(warnings, 'warning')].join(', ') || 'no problems'
}

/** Returns the problems and warnings, grouped by their fix, and one line for what was not checked. */
export function briefLines({ problems, warnings, unchecked }: Brief, { paint }: Style): string[] {
  const all = [problems, warnings].flatMap((some) => [...groupBy(some, ({ hint }) => hint).values()].flat())
  const lines = all.slice(0, MAX_SHOWN).flatMap((one, index, shown) => {
    const [message, ...hints] = textsOf(one, index, shown)
    const mark = one.state === 'problem' ? paint.bad('x') : paint.warn('!')
    return [`${mark} ${message}`, ...hints.map((hint) => `  ${hint}`)]
  })
  if (all.length > MAX_SHOWN) lines.push(`and ${all.length - MAX_SHOWN} more: pass --verbose`)
  return [...lines, paint.dim(`not checked: ${visible(unchecked)}`)]
}

/** Returns the table of --verbose. */
export function statusLines(sections: readonly StatusSection[], style: Style): string[] {
  return withRestMerged(sections).flatMap((one) => sectionLines(one, style))
}

type Titled = StatusSection & { readonly title?: string }

/** Merges the trailing sections into one line if they were all skipped for the same reason. */
function withRestMerged(sections: readonly StatusSection[]): readonly Titled[] {
  const reasonOf = ({ state, summary, findings }: StatusSection) =>
    state === 'not-checked' && summary === null ? findings.map(({ message }) => message).join() : undefined
  const last = sections.at(-1)
  const reason = last && reasonOf(last)
  const start = sections.findLastIndex((one) => reasonOf(one) !== reason) + 1
  if (last === undefined || reason === undefined || start > SECTIONS.indexOf('drift')) return sections
  return [...sections.slice(0, start), { ...last, title: 'the rest' }]
}

function sectionLines({ name, title = name, state, summary, findings }: Titled, style: Style): string[] {
  const texts = [...(summary === null || state === 'problem' ? [] : [summary]), ...findings.flatMap(textsOf)]
  const { good, bad, warn, dim } = style.paint
  const mark = { ok: good, problem: bad, 'not-checked': warn, note: dim }[state](MARKS[state])
  const head = `${mark}  ${`${title.charAt(0).toUpperCase()}${title.slice(1)}`.padEnd(INDENT.length - 4)}`
  return texts.flatMap(wrap).map((line, index) => (index === 0 ? head : INDENT) + line)
}

/**
 * Returns a finding's message and hint lines. A hint shared by consecutive findings is shown once, after the last of
 * them.
 */
function textsOf({ state, message, hint }: StatusFinding, index: number, all: readonly StatusFinding[]): string[] {
  const hints = (hint === null || all[index + 1]?.hint === hint ? [] : hint.split('\n')).map(
    (line) => `> ${visible(line)}`,
  )
  return [
    `${state === 'not-checked' && !message.startsWith('not checked') ? 'not checked: ' : ''}${visible(message)}`,
    ...hints,
  ]
}

/** Wraps text to the terminal width. Never splits a command, even a long one, so that it can be copied. */
function wrap(text: string): string[] {
  const lines: string[] = []
  for (const word of text.match(/(?:`[^`]*`|\S)+/g) ?? []) {
    const last = lines.at(-1)
    if (last !== undefined && (last === '>' || INDENT.length + last.length + word.length < WIDTH))
      lines[lines.length - 1] = `${last} ${word}`
    else lines.push(last === undefined ? word : `  ${word}`)
  }
  return lines
}
