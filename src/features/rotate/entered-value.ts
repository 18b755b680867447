/** Asks for the new values of a rotation by hand: one field, or several that belong together. */
import { storedName } from '../../airflow/credential-fields.ts'
import { credentialFields, formOf, isJsonObject, parseJsonText } from '../../airflow/index.ts'
import { keyProblems } from '../../airflow/key-problems.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import { badValue } from '../../core/entries/change-fields.ts'
import type { Value, Values } from '../../core/entries/content.ts'
import { titleOf } from '../../core/entries/entry.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import type { RotateOptions } from './outcome.ts'
import type { Subject } from './subject.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface EnteredFields {
  readonly required: readonly string[]
  /** The rest of the credential, which may keep its value. */
  readonly optional: readonly string[]
}

/** `password` is a rule's default, and so stands for the connection's whole credential. A list is taken literally. */
export function enteredFields({ entry, rule, content }: Subject): EnteredFields {
  const type = typeOf(entry, content.fields)
  const present = [...content.fields].flatMap(([name, value]) => (value.reveal() ? name : []))
  const group = entry.kind === 'connection' ? credentialFields(type, present) : []
  if (rule.fields !== undefined || !group.some((name) => `${rule.field}.`.startsWith(`${name}.`)))
    return { required: rule.fields ?? [rule.field], optional: [] }
  const key = storedName(formOf(type).key?.field, group)
  const required = key !== undefined ? [key] : rule.field === 'password' ? group : [rule.field]
  return { required, optional: group.filter((name) => !required.includes(name)) }
}

/** Returns undefined if the caller cannot supply values. @throws {CommandError} */
export async function enterValues(subject: Subject, options: RotateOptions): Promise<Values | undefined> {
  const { value, asksEachField = false } = options
  if (value === undefined) return undefined
  const { entry, content } = subject
  const { required, optional } = enteredFields(subject)
  const { key } = formOf(typeOf(entry, content.fields))
  const ask = (field: string) => value(`new ${visible(field)} of ${titleOf(entry)}`)
  const entered = asksEachField
    ? new Map<string, Value>()
    : splitInput(await ask(required.join(' and ')), { required, optional }, entry.kind !== 'variable')
  if (asksEachField) for (const field of required) entered.set(field, await ask(field))
  if (key?.passphrase === undefined) return entered
  const text = (values: Values, field = ''): string => values.get(field)?.map(String).reveal() ?? ''
  if (['password', key.passphrase].some((field) => text(entered, field).includes('PRIVATE KEY-----')))
    throw badValue(
      'this rule rotates a password or passphrase, but the new value is a private key',
      `store the key with ${plenum(`set ${visible(entry.id)} ${key.field}`)}`,
    )
  if (asksEachField && optional.includes(key.passphrase)) {
    const problems = keyProblems(key, text(entered, required[0]), text(content.fields, key.passphrase))
    if (problems.some(({ dependsOn }) => dependsOn !== undefined)) entered.set(key.passphrase, await ask('passphrase'))
  }
  return entered
}

/** Reads one value, or a JSON object that has a value for each field. */
function splitInput(
  input: Sensitive<string>,
  { required, optional }: EnteredFields,
  hasFields: boolean,
): Map<string, Value> {
  const all = [...required, ...optional]
  const parsed = hasFields ? parseJsonText(input.reveal())?.value : undefined
  const [first = '', ...more] = required
  const given = new Map(
    Object.entries(isJsonObject(parsed) ? parsed : {}).flatMap(([name, value]) =>
      name === 'extra' && isJsonObject(value)
        ? Object.entries(value).map(([key, inner]) => [`extra.${key}`, sensitive(inner)] as const)
        : [[name, sensitive(value)] as const],
    ),
  )
  // The value itself may be JSON, such as a key file.
  if (more.length === 0 && !all.some((name) => given.has(name))) return new Map([[first, input]])
  if (required.every((name) => given.has(name)) && [...given.keys()].every((name) => all.includes(name))) return given
  if (all.length === 1)
    throw badValue(
      `the input has several fields, but the rule rotates only ${visible(first)}`,
      'list them in rotate.field, as in  field: [login, password]',
    )
  const example = JSON.stringify(Object.fromEntries(all.map((name) => [name, '…'])))
  throw badValue(
    visible(`${all.join(' and ')} change together, so the input must be a JSON object with these keys`),
    visible(`pass ${example}, or run the command in a terminal. To rotate one field, set rotate.field to [${first}]`),
  )
}
