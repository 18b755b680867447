/** Reads the entry being rotated from Vault, extracts its credential, picks its `Rotator`, and writes its new value. */
import { syncCopies } from '../../core/store/index.ts'
import { authoredMount } from '../../core/runtime/author.ts'
import { fieldsOf, mergeMarks, type RotationRule, textOf, writtenVersion } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { readSecret, readSecretVersions } from '../../vault/index.ts'
import { changeFields } from '../../core/entries/change-fields.ts'
import { type Changes, type Content, differences, isSame, readContent } from '../../core/entries/content.ts'
import { type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { findWhole } from '../../core/entries/env-vars.ts'
import { findEntry, entryMissingError, nameOf, type Session } from '../../core/entries/find.ts'
import { withStoredCopies } from '../../core/entries/stored-copies.ts'
import { firstMarks, mark } from '../../core/entries/write.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { findDatabaseRelay } from '../../core/workloads/database-relay.ts'
import { commandRotator } from './model/command.ts'
import { type Connection, databaseRotator } from './model/database.ts'
import { whyNoRule } from './declaration.ts'
import { type Written, type Change, type Credential } from '../../core/rotation/record.ts'
import { type Expiry, ProviderError, type Rotator } from './model/rotator.ts'
import { isServiceCopy } from '../../core/runtime/service-copy.ts'
import { requirePinnedTarget } from './pinned-target.ts'
import { denied } from '../../core/entries/refusals.ts'
import { lacksKey, snowflakeRotator } from './model/snowflake.ts'
import { kindOfAdmin } from '../../hub/rotation-admins.ts'
import { asConnection } from '../../hub/database-users.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Subject {
  readonly entry: Entry
  readonly rule: RotationRule
  readonly content: Content
  readonly current: Credential
}

/** @throws {CommandError | VaultError} */
export async function readSubject(session: Session, name: string): Promise<Subject> {
  const entry = await findWhole(session, name, 'rotate')
  const rule = await ruleOf(session, entry)
  const content = await readWhole(session, entry)
  const texts = textsOf(content)
  const value = texts.get(rule.field)
  if (rule.by === 'snowflake') {
    const others = new Map([['password', texts.get('password')]])
    return { entry, rule, content, current: { login: '', value: value ?? sensitive(''), others } }
  }
  if (value === undefined) throw entryMissingError(session, entry)
  const login = rule.by === 'postgres' || rule.by === 'mysql' ? texts.get('login')?.reveal() : undefined
  return { entry, rule, content, current: { login: login ?? '', value } }
}

/** Whether the next rotation moves a Snowflake connection from its password to a key. */
export function movesToKey({ rule, current }: Subject): boolean {
  return rule.by === 'snowflake' && lacksKey(current)
}

/** Whether the rule's method cannot log in with the current value. Snowflake's SQL API takes no password. */
export function isTestedByHand(subject: Subject): boolean {
  return subject.rule.by === 'hand' || movesToKey(subject)
}

/** @throws {CommandError | VaultError} */
export async function ruleOf(session: Session, entry: Entry): Promise<RotationRule> {
  const { declared } = entry
  if (declared?.rotate !== undefined) return declared.rotate
  await rotatableFields(session, entry)
  throw noRule(entry, `run ${plenum(`rotate ${nameOf(session, entry)} --every 90d`)} to write one`)
}

const noRule = (entry: Entry, hint: string): CommandError =>
  new CommandError('rotation-no-rule', `${titleOf(entry)} has no rotation rule`, { hint })

/** @throws {CommandError | VaultError} if no rule can rotate the entry */
export async function rotatableFields(session: Session, entry: Entry): Promise<Content['fields']> {
  const { fields } = await readWhole(session, entry)
  const instead = whyNoRule(entry, fields)
  if (instead !== undefined) throw noRule(entry, instead)
  return fields
}

/**
 * Tests the entry's credential against its database or service. Does not use the admin connection, because the caller
 * may not be allowed to read that connection.
 * @throws {ProviderError}
 */
export async function testAtProvider(
  session: Session,
  subject: Subject,
  isThorough = true,
): Promise<Expiry | undefined> {
  if (isTestedByHand(subject)) return undefined
  const { verify, test } = await rotatorOf(session, { ...subject, rule: { ...subject.rule, admin: undefined } })
  const storedAt = subject.entry.stored?.versions.at(-1)?.createdAt ?? Date.now()
  if (verify !== undefined) return verify(subject.current, { storedAt, isThorough })
  await test?.(subject.current)
  return undefined
}

export async function rotatorOf(session: Session, { entry, rule, content }: Subject): Promise<Rotator> {
  const { by, admin, users, command } = rule
  if (by === 'generate' || by === 'hand') return {}
  if (by === 'command')
    return commandRotator(command, session.hub.folder, {
      ...session.env.all(),
      PLENUM_ROTATE_ID: entry.id,
      PLENUM_ROTATE_ENV: session.environment,
    })
  const adminEntry = admin === undefined ? undefined : await findEntry(session, `${kindOfAdmin(admin)}:${admin}`)
  // The admin must be declared in plenum.yaml, because any project could claim to own an undeclared entry.
  if (adminEntry !== undefined && adminEntry.declared === undefined)
    throw new ProviderError('the admin connection is not declared in plenum.yaml')
  const adminFields = adminEntry && asConnection(adminEntry.kind, textsOf(await readWhole(session, adminEntry)))
  const connection = asConnection(entry.kind, textsOf(content))
  if (isServiceCopy(session)) {
    requirePinnedTarget(entry, connection)
    if (adminEntry && adminFields) requirePinnedTarget(adminEntry, adminFields)
  }
  if (by === 'snowflake') return snowflakeRotator(connection, adminFields, users[0])
  const dial = await findDatabaseRelay(session, connection.get('host')?.reveal() ?? '', session.signal)
  return databaseRotator({ kind: by, connection, admin: adminFields, users, dial })
}

export function holds({ current, content }: Subject, { login, value, others }: Credential): boolean {
  const hasOthers = [...(others ?? [])].every(([name, one]) => isSame(content.fields.get(name), one))
  return hasOthers && current.login === login && isSame(current.value, value)
}

/** The changes that put a credential into the entry. */
export function changesOf({ field, users }: RotationRule, { login, value, others }: Credential): Changes {
  const changes = new Map(others).set(field, value)
  return users.length === 2 ? changes.set('login', sensitive(login)) : changes
}

export function changedMeanwhile(session: Session, entry: Entry, what: 'value' | 'rule'): CommandError {
  return new CommandError('rotation-changed', `the ${what} of ${titleOf(entry)} was changed during its rotation`, {
    hint: `undo that change, or keep it by running ${plenum(`rotate ${nameOf(session, entry)} --abandon`)}`,
  })
}

/**
 * Writes the new value to the entry and to the copies shared with other teams. Skips every path that already has the
 * new value.
 * @throws {CommandError | VaultError}
 */
export async function writeNew(session: Session, subject: Subject, { next }: Change): Promise<Written[]> {
  const { client, mount, hub } = session
  const { content, rule } = subject
  const entry = await withStoredCopies(session, subject.entry)
  const changes = changesOf(rule, next)
  if (holds(subject, next)) await finishMark(session, subject, [...changes.keys()])
  else {
    const changed = await changeFields(session, { entry, content, changes }, { ...session, approve: async () => true })
    if (changed.unfinished.length > 0) throw unfinished(changed.unfinished.join('; '))
  }
  const left = await syncCopies(authoredMount(session, client), hub.name, entry)
  if (left.length > 0) throw unfinished(`someone else wrote to ${left.join(', ')}`)
  return Promise.all(
    [entry.path, ...(entry.copies ?? [])].map(async (path) => {
      const newest = (await readSecretVersions(client, mount, path))?.versions.at(-1)
      if (newest === undefined) throw entryMissingError(session, entry)
      return { path, version: newest.version, at: newest.createdAt }
    }),
  )
}

/**
 * Records in the entry's metadata that Plenum wrote the latest version. An interrupted run may have written the value
 * but not the metadata. That version would then look like a change made outside Plenum.
 */
async function finishMark(session: Session, { entry, content }: Subject, rotated: readonly string[]): Promise<void> {
  const marks = entry.stored?.customMetadata ?? {}
  const version = versionOf(entry) - 1
  if (writtenVersion(marks) !== version) return
  const before = await readSecret(session.client, session.mount, entry.path, { version, exactNumbers: true })
  if (before.kind !== 'found') return
  if ([...differences(fieldsOf(entry, before.data), content.fields).keys()].every((field) => rotated.includes(field)))
    await mark(session, entry, versionOf(entry), mergeMarks(marks, firstMarks(session, entry), versionOf(entry)))
}

function unfinished(why: string): CommandError {
  return new CommandError('entry-unfinished', `the entry has the new value, but ${why}`, {
    hint: `run ${plenum('plan')} to see what remains, then run this command again`,
  })
}

async function readWhole(session: Session, entry: Entry): Promise<Content> {
  const content = await readContent(session, entry)
  if (content === undefined) throw entryMissingError(session, entry)
  if (content.data === undefined) throw await denied(session, entry, 'read')
  return content
}

export function textsOf({ fields }: Content): Connection {
  return new Map([...fields].map(([name, value]) => [name, textOf(value)]))
}
