/** Makes the new credential of a rotation, and checks it before anything is changed. */
import { randomBytes } from 'node:crypto'
import { isJsonObject, parseJsonText } from '../../airflow/index.ts'
import { KEY_AUTHENTICATOR, usesSnowflakePassword } from '../../airflow/snowflake.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import { generateValue } from '../../core/apply/index.ts'
import { badValue, storedChanges } from '../../core/entries/change-fields.ts'
import { differences, type Value, type Values, withChanges } from '../../core/entries/content.ts'
import { copiersOf, titleOf } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { checkValues } from '../../core/entries/value-checks.ts'
import type { Change, Credential } from '../../core/rotation/record.ts'
import { warn } from '../../core/runtime/observer.ts'
import { assembleData, DEFAULT_RECIPE, flattenData, textOf } from '../../hub/index.ts'
import { isKeptInVault, SNOWFLAKE_AUTHENTICATOR } from '../../hub/rotation-methods.ts'
import { enteredFields, enterValues } from './entered-value.ts'
import { fittingValue, widened } from './model/password-policy.ts'
import { type PasswordPolicy, ProviderError } from './model/rotator.ts'
import { generateKey } from './model/snowflake-key.ts'
import type { RotateOptions } from './outcome.ts'
import { movesToKey, type Subject } from './subject.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface NewValueOptions extends RotateOptions {
  /** The database user that gets the new value. */
  readonly login: string
  readonly policy: PasswordPolicy | undefined
}

/** The fields that a new rotation replaces. */
export function rotatedFields(subject: Subject): readonly string[] {
  return subject.rule.by === 'hand' ? enteredFields(subject).required : [subject.rule.field]
}

/** Fails if the entry cannot take a new credential. Asks for no value. @throws {CommandError | ProviderError} */
export function requireRotatable({ hub }: Session, subject: Subject): void {
  const { fields } = subject.content
  const present = [...fields.keys()]
  requireKept(
    subject,
    rotatedFields(subject).filter((name) => fields.has(name)),
  )
  const changing = [...rotatedFields(subject), ...(subject.current.others?.keys() ?? [])]
  const copier = copiersOf(hub, subject.entry).find(({ from }) => changing.includes(from))?.entry
  if (copier !== undefined)
    throw new ProviderError(`${titleOf(copier)} copies this credential and would keep the old one`)
  if (!movesToKey(subject)) return
  if (!usesSnowflakePassword('snowflake', present, (name) => fields.get(name)?.map(String).reveal()))
    throw new ProviderError(
      `\`by: snowflake\` needs a password login, or a key in ${subject.rule.field}. It cannot rotate a key file, a token or OAuth`,
    )
  requireKept(subject, ['password', SNOWFLAKE_AUTHENTICATOR])
}

/** Returns undefined if a person has to enter the value, but cannot. @throws {CommandError} */
export async function newChange(
  session: Session,
  subject: Subject,
  options: NewValueOptions,
): Promise<Change | undefined> {
  const { entry, rule, current, content } = subject
  const made = rule.by === 'hand' ? await enterValues(subject, options) : generated(subject, options.policy)
  if (made === undefined) return undefined
  const before = content.fields
  const after = withChanges(before, storedChanges(session.hub, entry, before, asStored(made, before)))
  const changed = [...differences(before, after).keys()]
  if (changed.length === 0 || [...made.values()].some((value) => value.reveal() === '' || value.reveal() === null))
    throw badValue(
      'the new value is empty or the same as the current value',
      'create a different value in the service that issues it',
    )
  for (const text of checkValues(entry, before, after, { hub: session.hub, mustBeComplete: true }))
    warn(session.observer, text)
  requireKept(subject, changed)
  const others = [...changed, ...(current.others?.keys() ?? [])].filter((name) => name !== rule.field)
  const credential = (login: string, values: Values): Credential => ({
    login,
    value: textOf(values.get(rule.field) ?? sensitive('')),
    others: new Map(others.map((name) => [name, values.get(name)])),
  })
  return { old: credential(current.login, before), next: credential(options.login, after) }
}

/** A key file that is stored as an object stays one, because plenum.yaml declares its keys. */
function asStored(made: Values, before: Values): Values {
  return new Map(
    [...made].flatMap(([name, value]): [string, Value][] => {
      const text = textOf(value)
      const isObject = [...before.keys()].some((one) => one.startsWith(`${name}.`))
      const parsed = isObject ? parseJsonText(text.reveal())?.value : undefined
      if (!isJsonObject(parsed)) return [[name, text]]
      return [...flattenData('connection', assembleData('connection', new Map([[name, sensitive(parsed)]])))]
    }),
  )
}

function generated(subject: Subject, policy: PasswordPolicy | undefined): Values {
  const { by, field } = subject.rule
  if (by !== 'snowflake') return new Map([[field, randomValue(subject, field, policy)]])
  // With a key, the hook reads the password as the key's passphrase.
  const old = subject.content.fields.get('password')?.map(String)
  const passphrase = old && isKept(subject, 'password') ? randomValue(subject, 'password') : old
  const values = new Map([[field, generateKey(passphrase)]])
  if (passphrase !== undefined) values.set('password', passphrase)
  // Version 5 of Snowflake's driver refuses a key together with the hook's default authenticator.
  if (movesToKey(subject)) values.set(SNOWFLAKE_AUTHENTICATOR, sensitive(KEY_AUTHENTICATOR))
  return values
}

function randomValue({ entry }: Subject, field: string, policy?: PasswordPolicy): Sensitive<string> {
  const declared = entry.declared?.fields.get(field)
  const recipe = declared?.kind === 'generate' ? declared : DEFAULT_RECIPE
  if (policy === undefined) return generateValue(recipe, randomBytes)
  const isDefault = recipe.alphabet === DEFAULT_RECIPE.alphabet && recipe.length >= DEFAULT_RECIPE.length
  return fittingValue(policy, () => generateValue(isDefault ? widened(recipe, policy) : recipe, randomBytes))
}

function isKept({ entry: { declared } }: Subject, field: string): boolean {
  return declared !== undefined && isKeptInVault(declared, field)
}

function requireKept(subject: Subject, fields: readonly string[]): void {
  const decided = fields.find((field) => !isKept(subject, field))
  if (decided !== undefined)
    throw badValue(
      `the rotation also changes ${visible(decided)}, which the next ${plenum('apply')} would undo`,
      'declare that field as { prompt: … }, which keeps the value stored in Vault',
    )
}
