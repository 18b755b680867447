/** Finds entries that use a rotated database user. The rotation job may not read them all, and would lock them out. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { fieldsOf, textOf } from '../../hub/index.ts'
import { readContent } from '../entries/content.ts'
import { titleOf } from '../entries/entry.ts'
import { readCompared } from '../rotation/compared-entries.ts'
import { compareLogins, loginsIn, rotatedLogins } from '../rotation/same-user.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type Finding, problem } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

const isDatabase = (by: string | undefined) => by === 'postgres' || by === 'mysql'

export async function findSharedUsers(context: CheckContext): Promise<Finding[]> {
  const { session, comparesValues } = context
  const rotated = session.hub.entries.filter(({ rotate }) => rotate !== undefined)
  if (comparesValues !== true || rotated.length === 0) return []
  const found = await findConflicts(context)
  const compared = session.target.maintenance && (await readCompared(session).catch(ifDenied))
  const held = rotated.flatMap((entry) => {
    const subject = `${entry.kind}:${entry.id}`
    if (compared?.conflicts.has(entry.path) !== true || found.some((one) => one.subject === subject)) return []
    const message = `the service does not rotate ${titleOf(entry)}, because the last apply found its login elsewhere`
    return problem(message, `run ${plenum('apply')} to compare them again`, { subject })
  })
  return [...found, ...held]
}

async function findConflicts({ session, states, values }: CheckContext): Promise<Finding[]> {
  if (!session.hub.entries.some(({ rotate }) => isDatabase(rotate?.by))) return []
  const all = await mapBounded((await states()).live, session.client.pace, async (entry) => {
    const data = values.get(entry.path) ?? (await readContent(session, entry).catch(ifDenied))?.data
    const fields = new Map([...(data ? fieldsOf(entry, data) : [])].map(([name, value]) => [name, textOf(value)]))
    return { entry, fields, logins: loginsIn(fields) }
  })
  return all.flatMap(({ entry, fields }) => {
    const { by, users = [] } = entry.declared?.rotate ?? {}
    if (!isDatabase(by) || fields.size === 0) return []
    const rotated = rotatedLogins(by, users, fields)
    const sharing = all
      .filter((other) => other.entry !== entry)
      .filter(({ logins }) => logins.some((login) => rotated.some((own) => compareLogins(own, login) === 'same')))
      .map((other) => titleOf(other.entry))
    if (sharing.length === 0) return []
    return problem(
      `rotating ${titleOf(entry)} locks out ${abridged(sharing, 3)} (same host and user)`,
      'give each entry a separate database user',
      { subject: `${entry.kind}:${entry.id}` },
    )
  })
}
