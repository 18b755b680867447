/**
 * Builds a new connection from command-line options, and prompts for any other fields that its type needs. If
 * the declaration records the connection's fields, the prompts are for exactly those.
 *
 * Invariant: the options are validated before the first prompt, and each answer is validated before the next prompt.
 */
import { fieldLabelled, formOf, isJsonObject, normalizeConnType } from '../../../airflow/index.ts'
import type { ConnectionForm, KeyLogin } from '../../../airflow/connection-types.ts'
import { KEY_AUTHENTICATOR } from '../../../airflow/snowflake.ts'
import { joinFieldPath, objectIn, parsePort, PORT_TEXT, problemsOfFields } from '../../../hub/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { type Json, type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { badValue } from '../../../core/entries/change-fields.ts'
import { askText } from '../../../terminal/question.ts'
import { enterValue } from '../../../terminal/input.ts'
import type { Io } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { askKeyPair, type KeyPair, readKeyPair } from './key-pair.ts'
import type { AddConnectionFlags } from './options.ts'
import type { Shape } from '../../../hub/hub.ts'
import { describeShape } from '../../../hub/external.ts'
import { inHookForm } from '../../../hub/hook-form.ts'
import { isRefused } from '../../../hub/value-problems.ts'
import { extraKeyOf } from '../../../hub/shape.ts'
import { askField, type FieldQuestion } from './field-prompt.ts'

const PLAIN = ['host', 'port', 'schema', 'login', 'description'] as const
const OTHER = ['database', 'roleArn', 'privateKeyFile', 'extra', 'passwordStdin'] as const

/** Collects a connection from options and prompts. Returns it as a URI or JSON. @throws {CommandError} */
export async function enterConnection(
  options: AddConnectionFlags,
  screen: Screen,
  signal: AbortSignal,
  shape?: Shape,
): Promise<Sensitive<string>> {
  const { interactive, io } = screen
  if (options.uri === true || options.fromFile !== undefined || (!interactive && options.type === undefined)) {
    if ([...PLAIN, ...OTHER].every((name) => options[name] === undefined))
      return enterValue(
        `URI or JSON of the connection${shape ? ` (${describeShape(shape)})` : ''}`,
        true,
        screen,
        signal,
        options.fromFile,
      )
    if (shape?.type === undefined)
      throw usageError(
        'missing connection type',
        'pass --type with a connection type, such as postgres, http or generic',
      )
  }
  const given = objectIn(options.extra ?? '{}')
  if (given === undefined)
    throw usageError('--extra is not a JSON object', `use a format such as --extra '{"sslmode": "require"}'`)
  if (options.port !== undefined && options.port !== '' && parsePort(options.port) === undefined)
    throw badValue('invalid --port', `expected ${PORT_TEXT}`)
  const type = options.type ?? shape?.type ?? (await askType(io))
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
  if (options.privateKeyFile !== undefined && form.key === undefined) throw notForType('--private-key-file', type)
  const problem = problemOf(type, new Map([...extra].map(([key, value]) => [joinFieldPath(['extra', key]), value])))
  if (problem !== undefined && options.allowInvalid !== true) throw badValue(problem.text, problem.hint)

  const password = options.passwordStdin === true ? await enterValue('password', true, screen, signal) : undefined
  if (password !== undefined) fields.set('password', password.reveal())
  const useKey = ({ field, passphrase, reader }: KeyLogin, pair: KeyPair | undefined): void => {
    if (pair === undefined) return
    extra.set(keyIn(field), pair.key.reveal())
    if (reader === 'snowflake' && !extra.has('authenticator')) extra.set('authenticator', KEY_AUTHENTICATOR)
    const text = pair.passphrase.reveal()
    const isInExtra = passphrase !== undefined && passphrase !== 'password' && text !== ''
    if (isInExtra) extra.set(keyIn(passphrase), text)
    // The hook would send a passphrase that stays in `password` to the server. An empty value skips the prompt.
    fields.set('password', isInExtra ? '' : (password?.reveal() ?? text))
  }
  if (form.key !== undefined && options.privateKeyFile !== undefined)
    useKey(form.key, await readKeyPair(form.key, options.privateKeyFile, password, screen))
  if (interactive) {
    const isRecorded = shape !== undefined && normalizeConnType(shape.type ?? type) === normalizeConnType(type)
    const questions = questionsOf(form, isRecorded ? shape : undefined)
    // The prompt for a key that has a passphrase comes before the prompt for the password.
    const isOffered = questions.some(({ name }) => name === form.key?.field)
    const login = isOffered && form.key?.passphrase !== undefined ? form.key : undefined
    for (const question of questions) {
      const hasKey = [login?.field, login?.path].some((field) => field !== undefined && extra.has(keyIn(field)))
      if (question.name === 'password' && login !== undefined && !fields.has('password') && !hasKey)
        useKey(login, await askKeyPair(login, screen))
      const key = extraKeyOf(question)
      const [values, name] = key === undefined ? [fields, question.name] : [extra, key]
      if (values.has(name) || (key !== undefined && [login?.field, login?.passphrase].includes(question.name))) continue
      const path = key === undefined ? name : joinFieldPath(['extra', key])
      const answer = await askField(
        question,
        (value) => (options.allowInvalid === true ? undefined : validateAnswer(type, path, value)),
        io,
      )
      if (path === 'extra' && isJsonObject(answer)) for (const pair of Object.entries(answer)) extra.set(...pair)
      else if (answer !== '') values.set(name, answer)
    }
  }
  if (fields.get('password') === '') fields.delete('password')
  return sensitive(JSON.stringify({ conn_type: type, ...Object.fromEntries(fields), extra: Object.fromEntries(extra) }))
}

function keyIn(field: string): string {
  return field.slice('extra.'.length)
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

/** Returns the recorded fields, or else the usual ones. Input is hidden for a key that the form does not know. */
function questionsOf(form: ConnectionForm, shape: Shape | undefined): FieldQuestion[] {
  const known = [
    ...[...form.fields, ...form.hidden].map((field) => ({ ...field, kind: 'text' as const })),
    ...form.extra.map((field) => ({ ...field, name: `extra.${field.name}` })),
  ]
  if (shape === undefined) return known.filter(({ isUsual }) => isUsual)
  const has = (name: string) => shape.fields.some((field) => field.name === name)
  // The prompt for a private key is part of the prompt for the password.
  const password =
    form.key?.passphrase !== undefined && has(form.key.field) && !has('password')
      ? [{ name: 'password', kind: 'text' } as const]
      : []
  return [...shape.fields, ...password].map(({ name, kind }) => {
    const { label = visible(name), isSecret = true } = known.find((field) => field.name === name) ?? {}
    return { name, kind, label, isSecret }
  })
}

function validateAnswer(type: string, field: string, answer: Json): string | undefined {
  if (answer === '') return undefined
  if (field === 'port' && typeof answer === 'string')
    return parsePort(answer) === undefined ? `The port must be ${PORT_TEXT}` : undefined
  return problemOf(type, new Map([[field, answer]]))?.text
}

/** Returns the first error that would prevent these fields from being saved. */
function problemOf(type: string, fields: ReadonlyMap<string, Json>): { text: string; hint: string } | undefined {
  const values = new Map(
    [['conn_type', type] as const, ...fields].map(([name, value]) => [
      name,
      inHookForm({ type, airflow: undefined }, name, sensitive(value)),
    ]),
  )
  return problemsOfFields({ kind: 'connection', id: 'new' }, values).find(isRefused)
}
