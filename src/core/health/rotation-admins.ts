/** Checks that nothing on an Airflow host can read the admins of rotation rules. Reads no secrets. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { purposeOfRole } from '../../hub/access/host-roles.ts'
import { accessOf, type DeclaredEntry, type Hub, shortRoleName } from '../../hub/index.ts'
import { pathsOfObject } from '../../hub/layout.ts'
import { isAdmin } from '../../hub/rotation-admins.ts'
import type { Session } from '../entries/find.ts'
import { standInFor } from '../verify/stand-in.ts'
import type { CheckContext } from './context.ts'
import type { EntryStates } from './entry-states.ts'
import { type Finding, note, notChecked, type Outcome, problem } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function checkRotationAdmins({ session, states, rotations }: CheckContext): Promise<Outcome> {
  const admins = session.hub.entries.filter((one) => isAdmin(session.hub, one))
  const secrets = admins.filter(({ kind }) => kind === 'secret')
  const notes = admins.filter(({ kind }) => kind === 'connection').map(connectionNote)
  if (secrets.length === 0) return { findings: notes }
  const { stored } = await states()
  const rotated = (await rotations()).filter(({ kind, rotatedAt }) => kind === 'secret' && rotatedAt !== null)
  const unchanged = secrets.filter((one) => rotated.every(({ id }) => id !== one.id))
  const moved = unchanged.flatMap((one) => movedNote(session.hub, one, stored) ?? [])
  return { findings: [...(await findReaders(session, secrets)), ...notes, ...moved] }
}

function connectionNote({ id, project }: DeclaredEntry): Finding {
  return note(
    `the rotation admin ${id} is a connection, which tasks can read`,
    `move it to \`secrets\`, set \`admin: ${project}/${id}\`, apply, and then change its password or key: see docs/guides/rotation.md#move-an-admin-out-of-the-connections`,
  )
}

/** Tasks can read the earlier versions of a removed connection. Only its name shows that it was the admin. */
function movedNote(hub: Hub, { id, project }: DeclaredEntry, stored: EntryStates['stored']): Finding | undefined {
  const name = id.slice(project.length + 1)
  const former = pathsOfObject(hub, 'connection', { id: name, project }).path
  const wasConnection = stored.get(former) !== undefined && hub.entries.every((one) => one.path !== former)
  if (!wasConnection) return undefined
  return note(`${id} was not rotated since tasks could read it as connection ${name}`, `run ${plenum(`rotate ${id}`)}`)
}

/** Judges by the roles and policies in Vault, which an earlier release or an older checkout may have written. */
async function findReaders(session: Session, admins: readonly DeclaredEntry[]): Promise<Finding[]> {
  const { hub, target, client, mount, signal } = session
  const onHosts = accessOf(hub, target).roles.filter((role) => purposeOfRole(shortRoleName(role)) === 'airflow')
  const roles = await mapBounded(onHosts, client.pace, async (role) => ({
    name: shortRoleName(role),
    ...(await standInFor(client, role, signal)),
  }))
  const unknown = roles.flatMap(({ name, isComplete }) => (isComplete ? [] : name))
  return admins.flatMap(({ id, path }) => {
    const readers = roles.flatMap(({ name, allows }) => (allows?.('read', `${mount}/data/${path}`) ? name : []))
    if (readers.length > 0)
      return problem(
        `the rotation admin ${id} can be read by role ${abridged(readers, 3)}`,
        `update the Plenum or the checkout that last applied, run ${plenum('apply')}, then ${plenum(`rotate ${id}`)}`,
        { subject: `secret:${id}` },
      )
    return unknown.length === 0 ? [] : notChecked(`whether role ${abridged(unknown, 3)} can read ${id}`)
  })
}
