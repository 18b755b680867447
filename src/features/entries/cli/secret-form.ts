/** Collects the fields of a new service secret from prompts, a file or standard input. */
import { problemsOfFields, joinFieldPath } from '../../../hub/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { type Json, type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { enterValue } from '../../../terminal/input.ts'
import type { Io } from '../../../terminal/io.ts'
import { askText } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { AddSecretFlags } from './options.ts'
import type { Shape, ShapeField } from '../../../hub/hub.ts'
import { describeShape } from '../../../hub/external.ts'
import { askField } from './field-prompt.ts'

const FIELD_NAME = /^[\w.-]+$/
const FIELD_RULE = 'A field name can contain only letters, digits, "_", "." and "-"'

/** Collects the secret's fields and returns them as a JSON object. @throws {CommandError} */
export async function enterSecret(
  { field: names = [], fromFile }: AddSecretFlags,
  screen: Screen,
  signal: AbortSignal,
  shape?: Shape,
): Promise<Sensitive<string>> {
  if (!names.every((name) => FIELD_NAME.test(name)))
    throw usageError('invalid --field: expected only a field name', FIELD_RULE)
  const named = [...new Set(names)].map((name) => ({ name, kind: 'text' }) as const)
  if (screen.interactive && fromFile === undefined)
    return askFields(named.length > 0 ? named : (shape?.fields ?? []), screen.io)
  const [name, ...more] = names
  if (name === undefined)
    return enterValue(
      `fields as a JSON object${shape ? ` (${describeShape(shape)})` : ''}`,
      true,
      screen,
      signal,
      fromFile,
    )
  if (more.length > 0)
    throw usageError(
      'only one --field can be read from a file or standard input',
      'to set several fields, omit --field and provide a JSON object',
    )
  const value = await enterValue(name, true, screen, signal, fromFile)
  return value.map((text) => JSON.stringify({ [name]: text }))
}

/** Prompts for the value of each field. If `known` is empty, prompts for the field names too. */
async function askFields(known: readonly ShapeField[], io: Io): Promise<Sensitive<string>> {
  const fields = new Map<string, Json>()
  const askValue = async ({ name, kind }: ShapeField): Promise<void> => {
    const complaintOf = (answer: Json) =>
      answer === ''
        ? 'A value is required'
        : problemsOfFields({ kind: 'secret', id: 'new' }, new Map([[joinFieldPath([name]), sensitive(answer)]])).find(
            ({ severity }) => severity === 'error',
          )?.text
    fields.set(
      name,
      await askField({ name, kind, label: `Value of ${visible(name)}`, isSecret: true }, complaintOf, io),
    )
  }
  for (const field of known) await askValue(field)
  if (known.length === 0)
    for (;;) {
      const question = fields.size === 0 ? 'Field name (such as api_key)' : 'Next field name (leave empty to finish)'
      const name = await askText(question, io, (text) =>
        FIELD_NAME.test(text) || (text === '' && fields.size > 0) ? undefined : FIELD_RULE,
      )
      if (name === '') break
      await askValue({ name, kind: 'text' })
    }
  return sensitive(JSON.stringify(Object.fromEntries(fields)))
}
