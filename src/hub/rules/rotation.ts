/**
 * Rule: what is rotated lives in Vault alone, so that no apply brings the old value back. And because the operator's timer
 * carries rules out, a team's own file names neither a command nor an administrator.
 */
import type { DeclaredEntry, Hub, RotationRule } from '../hub.ts'
import { covers, isOverridden } from '../override-merge.ts'
import type { RuleContext } from './rule.ts'

type Wrong = readonly [text: string, hint: string] | undefined

export function checkRotation({ draft: { hub, entries }, findings }: RuleContext): void {
  for (const { entry, path } of entries) {
    const { rotate } = entry
    const wrong =
      rotate &&
      (ofAuthor(hub, entry, rotate) ??
        ofValue(hub, entry, rotate) ??
        ofKeys(entry, rotate) ??
        ofAdmin(hub, entry, rotate))
    if (wrong !== undefined) findings.error({ path, on: 'key' }, { code: 'hub-rotate', text: wrong[0], hint: wrong[1] })
  }
}

function ofAuthor(hub: Hub, entry: DeclaredEntry, { by, admin, command }: RotationRule): Wrong {
  const isTeams = hub.projects.some(({ name, file }) => name === entry.project && file !== undefined)
  // Not `isOverridden`: an override of `uri` decides every field, but not the rule.
  if (!isTeams || (entry.override !== undefined && covers(entry.override, ['rotate']))) return undefined
  // A login sends these fields to the team's host, and a reference could fill them with the secret of another project.
  const sent = by === 'postgres' || by === 'mysql' ? ['host', 'login', 'schema'] : []
  const borrowed = sent.find(
    (one) => ['env', 'file', 'vault'].includes(entry.fields.get(one)?.kind ?? '') && !isOverridden(entry, one),
  )
  if (borrowed !== undefined)
    return [`a project's own file may not take the ${borrowed} of a rotated connection from elsewhere`, 'write it out']
  if (admin === undefined && command.length === 0) return undefined
  return [
    "a project's own file may not name a command or an admin for rotation",
    "the hub's operator writes this rotate into the overrides of the environment",
  ]
}

function ofValue(hub: Hub, { external, fields, path, id }: DeclaredEntry, { field, users }: RotationRule): Wrong {
  if (external)
    return [
      'someone else writes an external entry, so Plenum cannot rotate it',
      'declare its fields in place of external',
    ]
  if (!fields.has(field))
    return ['the field to rotate is not declared', 'declare it as a field of its own, and name it with  field:']
  const changing = users.length === 2 ? [field, 'login'] : [field]
  const decided = changing.find((one) => !['generate', 'prompt'].includes(fields.get(one)?.kind ?? ''))
  if (decided !== undefined)
    return [
      `the next apply would bring the old ${decided} back after a rotation`,
      'write { prompt: … } for it, which keeps the value that Vault has',
    ]
  if (hub.airflow.options.get('core.fernet_key') === id)
    return ["a new Fernet key would make Airflow's rows unreadable", 'use `airflow rotate-fernet-key`']
  const copier = hub.entries.find((other) =>
    [...other.fields.values()].some((one) => one.kind === 'vault' && one.path === path && changing.includes(one.field)),
  )
  return copier && [`${copier.id} copies this value, and would keep the old one`, 'give it a credential of its own']
}

function ofKeys({ kind }: DeclaredEntry, { by, field, admin, users, command }: RotationRule): Wrong {
  const isDatabase = by === 'postgres' || by === 'mysql'
  if ((by === 'command') !== command.length > 0)
    return ['by: command and the key command need each other', 'for example  { by: command, command: [./rotate.sh] }']
  if (isDatabase && (kind !== 'connection' || field !== 'password'))
    return [`by: ${by} is for the password of a connection`, 'use  by: command']
  if ((admin !== undefined) !== users.length > 0 || (admin !== undefined && !isDatabase))
    return [
      'admin and users need each other, and a database',
      'for example  { by: postgres, admin: dba, users: [a, b] }',
    ]
  return undefined
}

function ofAdmin(hub: Hub, entry: DeclaredEntry, { admin, users }: RotationRule): Wrong {
  if (admin === undefined) return undefined
  const isDeclared = hub.entries.some((one) => one !== entry && one.kind === 'connection' && one.id === admin)
  // The files of other projects may be unread. A rotation then finds out.
  if (!isDeclared && hub.projects.every(({ file }) => file === undefined))
    return ['admin is not the id of another connection', 'declare the connection that may change passwords']
  const all = hub.entries.flatMap(({ rotate }) => (rotate?.admin === admin ? rotate.users : []))
  return users.some((user) => all.indexOf(user) !== all.lastIndexOf(user))
    ? ['a user is named twice, so that one rotation would lock out the other', 'give each connection users of its own']
    : undefined
}
