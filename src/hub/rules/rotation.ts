/**
 * Checks rotation rules. A rotated value must not come from a file or environment variable, because `plenum apply`
 * would restore the old value from there.
 *
 * A project file may not set `rotate.command` or `rotate.admin`. Rotations run in the scheduled job of the hub's
 * operator, so these keys would let a team act with that job's permissions.
 */
import type { DeclaredEntry, Hub, RotationRule } from '../hub.ts'
import { covers, isOverridden } from '../override-merge.ts'
import type { RuleContext } from './rule.ts'
import { derived } from '../../base/collections/derived.ts'
import { groupBy } from '../../base/collections/groups.ts'
import { findProject } from '../layout.ts'
import { fieldsKeptByRule, isKeptInVault, SNOWFLAKE_TARGET } from '../rotation-methods.ts'
import { isAdminOf, isAdminSecret } from '../rotation-admins.ts'
import { plenum } from '../../base/findings/command-line.ts'

const entriesById = derived(({ entries }: Hub) => groupBy(entries, ({ id }) => id))

/** The `vault` references, by the path that they copy from. `id` is the entry that has the reference. */
const copiesByPath = derived(({ entries }: Hub) =>
  groupBy(
    entries.flatMap(({ id, fields }) =>
      [...fields.values()].flatMap((one) => (one.kind === 'vault' ? { id, ...one } : [])),
    ),
    ({ path }) => path,
  ),
)

type RotationProblem = readonly [text: string, hint: string] | undefined

export function checkRotation({ draft: { hub, entries }, findings }: RuleContext): void {
  for (const { entry, path } of entries) {
    const { rotate } = entry
    const wrong =
      servedAdminProblem(hub, entry) ??
      (rotate &&
        (projectFileProblem(hub, entry, rotate) ??
          snowflakeProblem(entry, rotate) ??
          rotatedValueProblem(hub, entry, rotate) ??
          ruleKeysProblem(entry, rotate) ??
          adminProblem(hub, entry, rotate)))
    if (wrong !== undefined) findings.error({ path, on: 'key' }, { code: 'hub-rotate', text: wrong[0], hint: wrong[1] })
  }
}

function projectFileProblem(hub: Hub, entry: DeclaredEntry, { by, admin, command }: RotationRule): RotationProblem {
  const isTeams = findProject(hub.projects, entry.project)?.file !== undefined
  // Skip a rule that comes from an environment's override. `isOverridden` cannot be used for this test: it also returns
  // true if only `uri` is overridden, and the rule then still comes from the project file.
  if (!isTeams || (entry.override !== undefined && covers(entry.override, ['rotate']))) return undefined
  // A rotation sends these fields to the database host, which the team controls. If one of the fields referenced
  // another project's secret, the team could capture that secret.
  const sent = by === 'postgres' || by === 'mysql' ? ['host', 'login', 'schema'] : []
  if (by === 'snowflake') sent.push(...[...entry.fields.keys()].filter((name) => SNOWFLAKE_TARGET.test(name)))
  const borrowed = sent.find(
    (one) => ['env', 'file', 'vault'].includes(entry.fields.get(one)?.kind ?? '') && !isOverridden(entry, one),
  )
  if (borrowed !== undefined)
    return [
      `in a project file, a connection with a database rotation rule cannot use an env, file or vault reference for its ${borrowed} field`,
      'use a literal value',
    ]
  if (admin === undefined && command.length === 0) return undefined
  return [
    'rotate.command and rotate.admin are not allowed in a project file',
    "ask the hub's operator to add this rotate rule to the environment's overrides",
  ]
}

function rotatedValueProblem(
  hub: Hub,
  entry: DeclaredEntry,
  { field, fields: rotated = [field], users }: RotationRule,
): RotationProblem {
  const { external, fields, path, id } = entry
  if (external)
    return [
      'cannot rotate an external entry, because its value is set outside plenum.yaml',
      `replace \`external: true\` with the fields of the entry. To see them, remove the rule and run ${plenum('rotate ID')}`,
    ]
  if (!rotated.every((one) => fields.has(one) || fieldsKeptByRule(entry).includes(one)))
    return [
      'the field to rotate is not declared',
      'declare the value to rotate as a separate field, and set rotate.field to the name of that field',
    ]
  const changing = users.length === 2 ? [field, 'login'] : rotated
  const decided = changing.find((one) => !isKeptInVault(entry, one))
  if (decided !== undefined)
    return [
      `after a rotation, the next ${plenum('apply')} would restore the old value of the ${decided} field`,
      'declare the field as { prompt: … }, which keeps the value stored in Vault',
    ]
  if (hub.airflow.options.get('core.fernet_key') === id)
    return [
      "rotating the Fernet key would make the encrypted rows in Airflow's database unreadable",
      'use `airflow rotate-fernet-key` instead',
    ]
  const copier = copiesByPath(hub)
    .get(path)
    ?.find((copy) => changing.includes(copy.field))
  return (
    copier && [
      `entry ${copier.id} copies this value and would keep the old value after a rotation`,
      `give entry ${copier.id} a separate credential`,
    ]
  )
}

function snowflakeProblem({ kind, fields }: DeclaredEntry, { by, field, users }: RotationRule): RotationProblem {
  if (by !== 'snowflake') return undefined
  if (kind !== 'connection' || fields.has('uri') || fields.has('extra') || !field.endsWith('private_key_content'))
    return [
      '`by: snowflake` can only rotate the private key of a connection whose fields are declared one by one',
      `remove the rule, and run ${plenum('rotate ID')} to see the declaration`,
    ]
  return users.length > 1 ? ['`by: snowflake` takes one user', 'a Snowflake user has two keys to alternate'] : undefined
}

function ruleKeysProblem({ kind, fields: declared }: DeclaredEntry, rule: RotationRule): RotationProblem {
  const { by, field, fields = [], admin, users, command } = rule
  if (fields.length > 1 && by !== 'hand')
    return ['only `by: hand` can rotate a list of fields', 'set rotate.field to one field']
  const isDatabase = by === 'postgres' || by === 'mysql'
  if ((by === 'command') !== command.length > 0)
    return [
      '`by: command` and the `command` key must be used together',
      'for example  { by: command, command: [./rotate.sh] }',
    ]
  const hasLogin = kind === 'connection' || (declared.has('host') && declared.has('login'))
  if (isDatabase && (!hasLogin || field !== 'password'))
    return [
      `\`by: ${by}\` can only rotate the password of a connection, or of a secret with a host and a login`,
      'use  by: command',
    ]
  if ((admin !== undefined) !== users.length > 0 || (admin !== undefined && !isDatabase && by !== 'snowflake'))
    return [
      '`admin` and `users` must be used together, and only with `by: postgres`, `by: mysql` or `by: snowflake`',
      'for example  { by: postgres, admin: dba/admin, users: [a, b] }',
    ]
  return undefined
}

function servedAdminProblem(hub: Hub, entry: DeclaredEntry): RotationProblem {
  if (!isAdminSecret(hub, entry)) return undefined
  const isOption = [...hub.airflow.options.values()].includes(entry.id)
  if (entry.envVars === undefined && !isOption && !copiesByPath(hub).has(entry.path)) return undefined
  return [
    "a rotation's admin cannot be used in env_vars, airflow.options or a vault reference, where tasks or services could read it",
    'give them a separate login',
  ]
}

function adminProblem(hub: Hub, entry: DeclaredEntry, { admin, users }: RotationRule): RotationProblem {
  if (admin === undefined) return undefined
  const isDeclared =
    entriesById(hub)
      .get(admin)
      ?.some((one) => one !== entry && isAdminOf(entry, one)) === true
  // The `rotate.admin` entry may be declared in a project file that this command did not read. If the hub has
  // project files, leave the check until the rotation runs.
  if (!isDeclared && hub.projects.every(({ file }) => file === undefined))
    return [
      'rotate.admin must be the id of another declared connection or service secret',
      "declare the admin's login under `secrets`, and name it as PROJECT/NAME",
    ]
  const all = hub.entries.flatMap(({ rotate }) => (rotate?.admin === admin ? rotate.users : []))
  return users.some((user) => all.indexOf(user) !== all.lastIndexOf(user))
    ? [
        'a database user is listed twice in rotate.users, so one rotation would invalidate the password set by another',
        'give each connection its own database users',
      ]
    : undefined
}
