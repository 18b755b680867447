/** The entry that is rotated, as Vault has it now: its credential, its provider, and how it gets a new value. */
import { syncCopies } from '../../core/store/index.ts'
import { authoredMount } from '../../core/runtime/author.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { decidingPath, fieldsOf, mergeMarks, type RotationRule, textOf, writtenVersion } from '../../hub/index.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { readSecret, readSecretVersions } from '../../vault/index.ts'
import { changeFields } from '../../core/entries/change-fields.ts'
import { type Content, differences, isSame, readContent } from '../../core/entries/content.ts'
import { type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { findEntry, missing, nameOf, type Session } from '../../core/entries/find.ts'
import { firstMarks, mark, withStoredCopies } from '../../core/entries/write.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { commandRotator } from './model/command.ts'
import { type Connection, databaseRotator } from './model/database.ts'
import { suggestDeclaration } from './declaration.ts'
import type { Written } from './model/record.ts'
import { type Change, type Credential, type Expiry, ProviderError, type Rotator } from './model/rotator.ts'
import { denied } from '../../core/entries/refusals.ts'

export interface Subject {
  readonly entry: Entry
  readonly rule: RotationRule
  readonly content: Content
  readonly current: Credential
}

/** @throws {CommandError | VaultError} */
export async function readSubject(session: Session, name: string): Promise<Subject> {
  const entry = await findEntry(session, name)
  const rule = await ruleOf(session, entry)
  const content = await readWhole(session, entry)
  const texts = textsOf(content)
  const value = texts.get(rule.field)
  if (value === undefined) throw missing(session, entry)
  const login = rule.by === 'postgres' || rule.by === 'mysql' ? texts.get('login')?.reveal() : undefined
  return { entry, rule, content, current: { login: login ?? '', value } }
}

/** @throws {CommandError | VaultError} */
export async function ruleOf(session: Session, entry: Entry): Promise<RotationRule> {
  const { declared } = entry
  if (declared?.rotate !== undefined) return declared.rotate
  const { isWhole, lines } = suggestDeclaration(entry, (await readWhole(session, entry)).fields)
  const place = declared && decidingPath(session.hub, declared, 'rotate')
  const where = place && `${place.keys.join('.')} in ${shown(place.file)}`
  const action =
    where === undefined
      ? `declare it in a project, under ${entry.kind}s:`
      : isWhole
        ? `replace ${where} with:`
        : `set these keys of ${where}:`
  const hint = [
    action,
    ...lines.map((line) => `  ${line}`),
    'then run `plenum apply`, and this command again; a `prompt` keeps the value that Vault has',
    ...(session.hub.environments.size > 1
      ? ['other environments may have other fields or ports: read `plenum plan -e NAME` before you apply there']
      : []),
  ]
  throw new CommandError('rotation-no-rule', `${titleOf(entry)} has no rotation rule`, {
    hint: hint.map(visible).join('\n'),
  })
}

/** Tests a credential without the admin, which the caller may not be allowed to read. @throws {ProviderError} */
export async function testAtProvider(
  session: Session,
  subject: Subject,
  isThorough = true,
): Promise<Expiry | undefined> {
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
  const adminEntry = admin === undefined ? undefined : await findEntry(session, `connection:${admin}`)
  // Any project could claim an entry that none declares.
  if (adminEntry !== undefined && adminEntry.declared === undefined)
    throw new ProviderError('its admin is not declared')
  const adminFields = adminEntry && textsOf(await readWhole(session, adminEntry))
  return databaseRotator({ kind: by, connection: textsOf(content), admin: adminFields, users })
}

export function holds({ current }: Subject, { login, value }: Credential): boolean {
  return current.login === login && isSame(current.value, value)
}

export function changedMeanwhile(session: Session, entry: Entry, what: 'value' | 'rule'): CommandError {
  return new CommandError('rotation-changed', `the ${what} of ${titleOf(entry)} was changed during its rotation`, {
    hint: `take that change back, or keep it with \`plenum rotate ${nameOf(session, entry)} --abandon\``,
  })
}

/** Gives the entry and its copies the new value, as far as they lack it. @throws {CommandError | VaultError} */
export async function writeNew(session: Session, subject: Subject, { next }: Change): Promise<Written[]> {
  const { client, mount, hub } = session
  const { content, rule } = subject
  const entry = await withStoredCopies(session, subject.entry)
  const changes = new Map([[rule.field, next.value]])
  if (rule.users.length === 2) changes.set('login', sensitive(next.login))
  if (holds(subject, next)) await finishMark(session, subject, [...changes.keys()])
  else {
    const changed = await changeFields(session, { entry, content, changes }, { ...session, approve: async () => true })
    if (changed.unfinished.length > 0) throw unfinished(changed.unfinished.join('; '))
  }
  const left = await syncCopies(authoredMount(session, client), hub.name, entry)
  if (left.length > 0) throw unfinished(`somebody else wrote ${left.join(', ')}`)
  return Promise.all(
    [entry.path, ...(entry.copies ?? [])].map(async (path) => {
      const newest = (await readSecretVersions(client, mount, path))?.versions.at(-1)
      if (newest === undefined) throw missing(session, entry)
      return { path, version: newest.version, at: newest.createdAt }
    }),
  )
}

/** A run that ended between its write and its mark has left a version that looks like somebody else's. */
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
    hint: '`plenum plan` shows what is left; then run this again',
  })
}

async function readWhole(session: Session, entry: Entry): Promise<Content> {
  const content = await readContent(session, entry)
  if (content === undefined) throw missing(session, entry)
  if (content.data === undefined) throw await denied(session, entry, 'read')
  return content
}

function textsOf({ fields }: Content): Connection {
  return new Map([...fields].map(([name, value]) => [name, textOf(value)]))
}
