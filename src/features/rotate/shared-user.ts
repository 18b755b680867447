/**
 * Blocks a rotation if another entry or an Airflow setting uses the same database user. Changing that user's password
 * would break the other entry or setting.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { plural } from '../../base/text/plural.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { DATABASE_OPTIONS, fieldsOf, mayShareUser, readEnvLayers, textOf } from '../../hub/index.ts'
import { readAppliedHub } from '../../core/apply/applied-hub.ts'
import { compareLogins, loginsIn, rotatedLogins } from '../../core/rotation/same-user.ts'
import { isServiceCopy } from '../../core/runtime/service-copy.ts'
import { readSecret } from '../../vault/index.ts'
import { readCompared } from '../../core/rotation/compared-entries.ts'
import type { Connection } from './model/database.ts'
import { ProviderError } from './model/rotator.ts'
import { type Subject, textsOf } from './subject.ts'
import { storedKey } from './model/snowflake-key.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Other {
  readonly title: string
  readonly fields: Connection
}

/**
 * Fails if another entry or an Airflow setting uses the database user being rotated. Otherwise returns any warnings.
 *
 * The entries of `revokedProject` never block another project's rotation. If they did, the revoked project could
 * prevent the rotation by copying the credentials into one of its own entries.
 * @throws {ProviderError | CommandError | VaultError}
 */
export async function requireOwnUser(session: Session, subject: Subject, revokedProject?: string): Promise<string[]> {
  const { rule, content } = subject
  if (rule.by === 'snowflake') return requireOwnKey(subject, await readOthers(session, subject, revokedProject))
  if (rule.by !== 'postgres' && rule.by !== 'mysql') return []
  const own = rotatedLogins(rule.by, rule.users, textsOf(content))
  const { others, unread } = await readOthers(session, subject, revokedProject)
  const found = [...others, ...airflowSettings(session)].map(({ title, fields }) => ({
    title,
    verdicts: loginsIn(fields).flatMap((other) => own.map((one) => compareLogins(one, other))),
  }))
  const titles = (verdict: 'same' | 'maybe'): string =>
    found.flatMap(({ title, verdicts }) => (verdicts.includes(verdict) ? title : [])).join(', ')
  if (titles('same') !== '')
    throw new ProviderError(
      `changing the password would also lock out ${titles('same')} (same host and user). Give each entry or setting a separate database user`,
    )
  return [
    ...(titles('maybe') === ''
      ? []
      : [
          `the same user and old password also appear in ${titles('maybe')}, with a different host name that may point to the same server`,
        ]),
    ...(unread === 0
      ? []
      : [`this token cannot read ${plural(unread, 'other value')}, which may use the same database user`]),
  ]
}

/** A Snowflake key is recognised in any encoding. A password counts only together with the same login. */
function requireOwnKey(
  { content, current }: Subject,
  { others, unread }: { others: Other[]; unread: number },
): string[] {
  const [login, password] = ['login', 'password'].map((name) => content.fields.get(name)?.map(String))
  const key = storedKey(current.value, password)
  const sharing = others.filter(({ fields }) => {
    const values = [...fields.values()]
    if (key !== undefined)
      return values.some((one) => [password, fields.get('password')].some((by) => storedKey(one, by)?.equals(key)))
    const isSameLogin = values.some((one) => one.reveal().toUpperCase() === login?.reveal().toUpperCase())
    const isSnowflake = (fields.get('conn_type')?.reveal() ?? 'snowflake') === 'snowflake'
    return isSnowflake && isSameLogin && values.some((one) => one.reveal() === password?.reveal())
  })
  if (sharing.length > 0)
    throw new ProviderError(
      `retiring the old credential would also lock out ${sharing.map(({ title }) => title).join(', ')}. Use one connection for both, or a separate Snowflake user for each`,
    )
  return unread === 0 ? [] : [`this token cannot read ${plural(unread, 'other value')}, which may hold the same key`]
}

/**
 * Reads all entries except the one being rotated. Fails if the token cannot read an entry that probably contains
 * database credentials.
 */
async function readOthers(
  session: Session,
  { entry: own }: Subject,
  revokedProject: string | undefined,
): Promise<{ others: Other[]; unread: number }> {
  const { client, mount, signal } = session
  const hub = isServiceCopy(session) ? await readAppliedHub(session) : session.hub
  const inventory = await readInventory({ ...session, hub })
  const visible = new Set(inventory.map(({ path }) => path))
  const hidden = hub.entries.filter(({ path }) => !visible.has(path))
  const ignored = hub.teams === 'apart' && revokedProject !== own.project ? revokedProject : undefined
  const options = new Set(hub.airflow.options.values())
  const isIgnored = ({ project, id }: Entry): boolean =>
    ignored !== undefined && project === ignored && !options.has(id)
  const live = inventory.filter((entry) => entry.path !== own.path && isLive(entry.stored) && !isIgnored(entry))
  const others = await mapBounded(live, client.pace, async (entry) => {
    const read = await unlessDenied(() => readSecret(client, mount, entry.path, { signal }))
    if (read === 'hidden' && entry.declared !== undefined) hidden.push(entry.declared)
    if (read === 'hidden' || read.kind !== 'found') return []
    const fields = new Map([...fieldsOf(entry, read.data)].map(([name, value]) => [name, textOf(value)]))
    const [option] = [...hub.airflow.options].find(([, id]) => entry.kind === 'secret' && id === entry.id) ?? []
    return [{ title: titleOf(entry) + (option === undefined ? '' : ` (Airflow's ${option})`), fields }]
  })
  const compared = isServiceCopy(session) ? await readCompared(session) : undefined
  const needed = hidden.find(
    (other) => own.declared !== undefined && mayShareUser(hub, own.declared, other) && !compared?.paths.has(other.path),
  )
  if (needed !== undefined)
    throw new CommandError(
      'entry-denied',
      `this token is not allowed to read ${titleOf(needed)}, which may use the same database user as ${titleOf(own)}`,
      {
        hint: `run this command with the \`operator\` role. If this was a scheduled rotation, run ${plenum('apply')} as the operator to update the timer's policy`,
      },
    )
  if (hidden.length > 0 && compared?.conflicts.has(own.path) === true)
    throw new ProviderError('the last apply found its login in another entry or setting: fix that, and apply again')
  return { others: others.flat(), unread: hidden.length }
}

/** Returns Airflow's own database URLs, if they are set in the environment or in the hub's env files. */
function airflowSettings({ hub, env, files }: Session): Other[] {
  const layers = readEnvLayers(hub.envFiles, env, files)
  return DATABASE_OPTIONS.flatMap((option) => {
    const title = `AIRFLOW__${option.replace('.', '__').toUpperCase()}`
    const found = layers.get(title)
    return found?.kind === 'value'
      ? { title, fields: new Map<string, Sensitive<string>>([['value', found.value]]) }
      : []
  })
}
