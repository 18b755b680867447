/** Prompts for one field of a new entry, and converts the answer to the field's kind. */
import { parseJsonText } from '../../../airflow/index.ts'
import { type Json, parseExactJson } from '../../../base/sensitive/index.ts'
import type { ShapeField } from '../../../hub/hub.ts'
import { fitsField } from '../../../hub/shape.ts'
import type { Io } from '../../../terminal/io.ts'
import { askSecret, askText, askYesNo, NOT_SAVED } from '../../../terminal/question.ts'

export interface FieldQuestion extends ShapeField {
  readonly label: string
  readonly isSecret: boolean
}

const EXPECTED = { number: 'a number', list: 'a JSON list', object: 'a JSON object' } as const

/** Returns `''` for an empty answer. `check` returns what is wrong with a value. @throws {CommandError} if cancelled */
export async function askField(
  { label, kind, isSecret }: FieldQuestion,
  check: (value: Json) => string | undefined,
  io: Io,
): Promise<Json> {
  if (kind === 'boolean') return askYesNo(`${label}?`, false, io)
  const complaintOf = (answer: string) => {
    if (kind === 'text' || answer === '') return check(answer)
    const value = parseJsonText(answer)?.value ?? null
    return fitsField({ kind }, value) ? check(value) : `Expected ${EXPECTED[kind]}`
  }
  const question = kind === 'text' ? label : `${label} (${EXPECTED[kind]})`
  const answer = isSecret
    ? (await askSecret(question, io, { hint: NOT_SAVED, complaintOf })).reveal()
    : await askText(question, io, complaintOf)
  return kind === 'text' || answer === '' ? answer : parseExactJson(answer)
}
