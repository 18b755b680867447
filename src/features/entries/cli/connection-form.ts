/** Gathers a new connection from options, and asks for the fields that its type needs beyond them. */
import { type FormField, formOf } from '../../../airflow/index.ts'
import { objectIn, parsePort, PORT_TEXT } from '../../../hub/index.ts'
import { wrongCall } from '../../../base/findings/failure.ts'
import { exactJsonText, type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { askSecret, askText, confirmed } from '../../../terminal/question.ts'
import { enterValue } from '../../../terminal/input.ts'
import type { Io } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { AddConnectionFlags } from './options.ts'

const PLAIN = ['host', 'port', 'schema', 'login', 'description'] as const

/** Returns a URI or JSON. @throws {CommandError} */
export async function enterConnection(
  options: AddConnectionFlags,
  screen: Screen,
  signal: AbortSignal,
): Promise<Sensitive<string>> {
  const { interactive, io } = screen
  const fields = new Map<string, Json>(
    PLAIN.flatMap((name) => (options[name] === undefined ? [] : [[name, options[name]]])),
  )
  if (options.uri === true || options.fromFile !== undefined || (!interactive && options.type === undefined)) {
    if (fields.size === 0 && options.extra === undefined && options.passwordStdin !== true)
      return enterValue('URI or JSON of the connection', true, screen, signal, options.fromFile)
    throw wrongCall('a connection needs a type', 'add --type, such as postgres, http or generic')
  }
  const given = objectIn(options.extra ?? '{}')
  if (given === undefined) throw wrongCall('--extra is no JSON object', `for example --extra '{"sslmode": "require"}'`)
  const extra = new Map(Object.entries(given))
  const type =
    options.type ??
    (await askText('Type, such as postgres, http, aws or generic', io, (text) =>
      /^[\w.+-]+$/.test(text) ? undefined : 'A type is one word',
    ))
  if (options.passwordStdin === true)
    fields.set('password', (await enterValue('password', true, screen, signal)).reveal())
  if (interactive) {
    const form = formOf(type)
    await fillIn(fields, form.fields, io)
    await fillIn(extra, form.extra, io)
  }
  return sensitive(exactJsonText({ conn_type: type, ...Object.fromEntries(fields), extra: Object.fromEntries(extra) }))
}

async function fillIn(values: Map<string, Json>, fields: readonly FormField[], io: Io): Promise<void> {
  for (const field of fields.filter(({ name, isUsual }) => isUsual && !values.has(name))) {
    const answer = await answerTo(field, io)
    if (answer !== '') values.set(field.name, answer)
  }
}

async function answerTo({ name, label, kind, isSecret }: FormField, io: Io): Promise<Json> {
  if (kind === 'boolean') return confirmed(`${label}?`, io)
  if (isSecret) return (await askSecret(label, io)).reveal()
  return askText(label, io, (text) =>
    name !== 'port' || text === '' || parsePort(text) !== undefined ? undefined : `A port is ${PORT_TEXT}`,
  )
}
