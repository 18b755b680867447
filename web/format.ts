/** Formats times, counts, commands and errors for the web UI. */
import { plural } from '../src/base/text/plural.ts'

export const MINUTE = 60_000
export const DAY = 24 * 60 * MINUTE

export function ageText(milliseconds: number): string {
  const minutes = Math.floor(milliseconds / MINUTE)
  if (minutes < 60) return minutes < 1 ? 'now' : `${minutes} min`
  return milliseconds < DAY ? `${Math.floor(minutes / 60)} h` : `${Math.floor(milliseconds / DAY)} d`
}

export function agoText(milliseconds: number): string {
  return milliseconds < MINUTE ? 'just now' : `${ageText(milliseconds)} ago`
}

export function timeText(time: number): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

export function entryCount(count: number): string {
  return plural(count, 'entry', 'entries')
}

export function listText(names: readonly string[]): string {
  return new Intl.ListFormat('en').format(names)
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : 'An unknown error occurred.'
}

export function applyCommand(env: string): string {
  return `plenum apply -e ${env}`
}

/** Converts a CLI message or hint into a sentence, with a capital letter and a final period. */
export function sentence(text: string): string {
  return capitalized(text).replace(/(?<![.?])$/, '.')
}

/** Leaves a name alone, such as `conn_type` or `plenum.yaml`. */
export function capitalized(text: string): string {
  return text.replace(/^[a-z](?=[a-z]*\b(?![._/]\w))/, (first) => first.toUpperCase())
}

export function warningText({ text, hint }: { readonly text: string; readonly hint?: string | undefined }): string {
  return [text, ...(hint?.split('\n') ?? [])].map(sentence).join(' ')
}
