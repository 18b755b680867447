/**
 * Builds a new connection from command-line options, and prompts for any other fields that its type needs.
 *
 * Invariant: the options are validated before the first prompt, and each answer is validated before the next prompt.
 */
import { fieldLabelled, type FormField, formOf, normalizeConnType } from '../../../airflow/index.ts'
import { joinFieldPath, objectIn, parsePort, PORT_TEXT, problemsOfFields } from '../../../hub/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { exactJsonText, type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { badValue } from '../../../core/entries/change-fields.ts'
import { askSecret, askText, askYesNo, NOT_SAVED } from '../../../terminal/question.ts'
import { enterValue } from '../../../terminal/input.ts'
import type { Io } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { askKeyPair, type KeyPair, readKeyPair } from './key-pair.ts'
import type { AddConnectionFlags } from './options.ts'

const PLAIN = ['host', 'port', 'schema', 'login', 'description'] as const
const OTHER = ['database', 'roleArn', 'privateKeyFile', 'extra', 'passwordStdin'] as const

/** Collects a connection from options and prompts. Returns it as a URI or JSON. @throws {CommandError} */
export async function enterConnection(
  options: AddConnectionFlags,
  screen: Screen,
  signal: AbortSignal,
): Promise<Sensitive<string>> {
  const { interactive, io } = screen
  if (options.uri === true || options.fromFile !== undefined || (!interactive && options.type === undefined)) {
    if ([...PLAIN, ...OTHER].every((name) => options[name] === undefined))
      return enterValue('URI or JSON of the connection', true, screen, signal, options.fromFile)
    throw usageError('missing connection type', 'pass --type with a connection type, such as postgres, http or generic')
  }
  const given = objectIn(options.extra ?? '{}')
  if (given === undefined)
    throw usageError('--extra is not a JSON object', `use a format such as --extra '{"sslmode": "require"}'`)
  if (options.port !== undefined && options.port !== '' && parsePort(options.port) === undefined)
    throw badValue('invalid --port', `expected ${PORT_TEXT}`)
  const type = options.type ?? (await askType(io))
  const fields = new Map<string, Json>(
    PLAIN.flatMap((name) => (options[name] === undefined ? [] : [[name, options[name]]])),
  )
  const extra = new Map(Object.entries(given))
  const form = formOf(type)
  for (const [flag, value] of [
    ['--database', options.database],
    ['--role-arn', options.roleArn],
  ] as const) {
    if (value === undefined) continue
    const [name, key] = fieldLabelled(type, flag) ?? []
    if (name === undefined) throw notForType(flag, type)
    if (key === undefined ? fields.has(name) : extra.has(key))
      throw usageError(`${flag} and --${name} set the same field`, 'pass only one of these options')
    if (key === undefined) fields.set(name, value)
    else extra.set(key, value)
  }
  if (options.privateKeyFile !== undefined && form.keyPair === undefined) throw notForType('--private-key-file', type)
  const problem = problemOf(type, new Map([...extra].map(([key, value]) => [joinFieldPath(['extra', key]), value])))
  if (problem !== undefined) throw badValue(problem.text, problem.hint)

  const password = options.passwordStdin === true ? await enterValue('password', true, screen, signal) : undefined
  if (password !== undefined) fields.set('password', password.reveal())
  const useKey = (name: string, pair: KeyPair | undefined): void => {
    if (pair === undefined) return
    extra.set(name, pair.key.reveal())
    fields.set('password', pair.passphrase.reveal())
  }
  if (form.keyPair !== undefined && options.privateKeyFile !== undefined)
    useKey(form.keyPair, await readKeyPair(options.privateKeyFile, password, screen))
  if (interactive) {
    for (const field of form.fields) {
      const hasKey = extra.has(form.keyPair ?? '') || extra.has('private_key_file')
      if (field.name === 'password' && form.keyPair !== undefined && !fields.has('password') && !hasKey)
        useKey(form.keyPair, await askKeyPair(screen))
      await promptForField(fields, field, (answer) => validateAnswer(type, [field.name], answer), io)
    }
    for (const field of form.extra.filter(({ name }) => name !== form.keyPair))
      await promptForField(extra, field, (answer) => validateAnswer(type, ['extra', field.name], answer), io)
  }
  return sensitive(exactJsonText({ conn_type: type, ...Object.fromEntries(fields), extra: Object.fromEntries(extra) }))
}

function notForType(flag: string, type: string): Error {
  return usageError(
    `${flag} does not apply to a connection of type ${normalizeConnType(type)}`,
    'check --type, or use --extra',
  )
}

/** Prompts for the connection type. Known types are matched case-insensitively. */
async function askType(io: Io): Promise<string> {
  const answer = await askText('Connection type (such as postgres, http, aws or generic)', io, (text) =>
    /^[\w.+-]+$/.test(text.trim()) ? undefined : 'The type must be a single word',
  )
  const type = answer.trim()
  return problemOf(type, new Map()) === undefined ? type : type.toLowerCase()
}

async function promptForField(
  values: Map<string, Json>,
  { name, label, kind, isSecret, isUsual }: FormField,
  check: (answer: string) => string | undefined,
  io: Io,
): Promise<void> {
  if (!isUsual || values.has(name)) return
  let answer: Json
  if (kind === 'boolean') answer = await askYesNo(`${label}?`, false, io)
  else if (isSecret) answer = (await askSecret(label, io, { hint: NOT_SAVED, complaintOf: check })).reveal()
  else answer = await askText(label, io, check)
  if (answer !== '') values.set(name, answer)
}

function validateAnswer(type: string, keys: readonly string[], answer: string): string | undefined {
  if (answer === '') return undefined
  if (keys[0] === 'port') return parsePort(answer) === undefined ? `The port must be ${PORT_TEXT}` : undefined
  return problemOf(type, new Map([[joinFieldPath(keys), answer]]))?.text
}

/** Returns the first error that would prevent these fields from being saved. */
function problemOf(type: string, fields: ReadonlyMap<string, Json>): { text: string; hint: string } | undefined {
  const values = new Map([['conn_type', type] as const, ...fields].map(([name, value]) => [name, sensitive(value)]))
  return problemsOfFields({ kind: 'connection', id: 'new' }, values).find(({ severity }) => severity === 'error')
}
