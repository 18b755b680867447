/**
 * Promotes environment variables by name: copies their latest values, and keeps the target's other fields.
 *
 * Invariant: the entry is not recorded as promoted, or a later promotion of all of it would overwrite the target's own
 * values without asking.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { isSame, type Values, withChanges } from '../../core/entries/content.ts'
import { declaredEntry, type Entry, versionOf } from '../../core/entries/entry.ts'
import { envVarNamed, type NamedEnvVar, servedFromError } from '../../core/entries/env-vars.ts'
import { firstMarks, withFieldNames, writeSteps } from '../../core/entries/write.ts'
import { assembleData, type DeclaredEntry, fieldsOf } from '../../hub/index.ts'
import { readSecret } from '../../vault/index.ts'
import { heldReason, idle, type PlannedEntry, type PromotionContext, type PromotionStep } from './plan-entry.ts'
import { newestData, pathIn, requireSeen, type Side } from './side.ts'
import { reusedFields } from './target-values.ts'

/** An entry's ID comes first, unless the name starts with `env:`. @throws {CommandError} */
export function namedVariable(to: Side, from: Side, name: string, project?: string): NamedEnvVar | undefined {
  if ([to, from].some(({ entries }) => [...entries.values()].some(({ id }) => id === name))) return undefined
  const variable = envVarNamed(
    { entries: to.hub.entries.filter((one) => one.project === (project ?? one.project)) },
    name,
  )
  if (variable === undefined || (variable.entry.kind === 'secret' && variable.entry.external)) return variable
  throw servedFromError(to, variable, (entry) => `name ${entry} to promote that entry`)
}

type Decision = Pick<PromotionStep, 'action' | 'reason'>

export async function planEnvVars(
  variables: readonly NamedEnvVar[],
  context: PromotionContext,
): Promise<PlannedEntry[]> {
  const planned = []
  for (const [declared, own] of groupBy(variables, ({ entry }) => entry))
    planned.push(...(await planFields(declared, own, context)))
  return planned
}

async function planFields(
  declared: DeclaredEntry,
  variables: readonly NamedEnvVar[],
  context: PromotionContext,
): Promise<PlannedEntry[]> {
  const { from, to, overwrite, revoked, answers } = context
  for (const side of [from, to]) await requireSeen(side, ({ kind, id }) => kind === 'secret' && id === declared.id)
  const target = to.entries.get(declared.path) ?? declaredEntry(declared, undefined)
  const source = from.entries.get(pathIn(from, to, declared))
  const [given, present] = await Promise.all([valuesOf(from, source), valuesOf(to, target)])
  const entered = answers.get(target.path) ?? new Map()
  const reused = reusedFields(target, { source: given, present, after: withChanges(given, entered) })
  const decide = async (field: string): Promise<Decision> => {
    if (!given.has(field)) return { action: 'blocked', reason: `no value in ${from.environment}` }
    if (isSame(given.get(field), present.get(field))) return { action: 'unchanged', reason: null }
    for (const list of revoked)
      if ((await list.fieldsIn(target, given)).some((one) => one.field === field))
        return { action: 'blocked', reason: 'its value was revoked' }
    if (present.has(field) && !overwrite)
      return { action: 'conflict', reason: `${to.environment} has a different value` }
    const held = heldReason(
      reused.filter((one) => one.field === field),
      context,
    )
    if (held !== undefined) return { action: 'held', reason: held }
    return { action: present.has(field) ? 'update' : 'create', reason: null }
  }
  const decided = []
  for (const one of variables) decided.push({ ...one, ...(await decide(one.field)) })
  const written = decided.filter(({ action }) => action === 'create' || action === 'update')
  const others = decided.flatMap((one) => {
    const { step, ...rest } = idle(target, one.action, one.reason)
    return written.includes(one) ? [] : { ...rest, step: { ...step, envVars: [one.name] } }
  })
  if (written.length === 0) return others
  const copied = new Map(written.map(({ field }) => [field, given.get(field)]))
  const after = withChanges(withChanges(present, copied), entered)
  const version = source ? versionOf(source) : 0
  const step = {
    ...idle(target, written.some(({ action }) => action === 'update') ? 'update' : 'create', null).step,
    envVars: written.map(({ name }) => name),
    versions: [version],
    entered: [...entered.keys()],
  }
  const due = [{ version, data: assembleData('secret', after) }]
  return [{ step, source, target, due, reused: reused.filter(({ field }) => copied.has(field)) }, ...others]
}

async function valuesOf(side: Side, entry: Entry | undefined): Promise<Values> {
  const data = entry && (await newestData(side, entry))
  return entry && data ? fieldsOf(entry, data) : new Map()
}

/** @throws {CommandError | VaultError} */
export async function copyEnvVars({ target, due }: PlannedEntry, to: Side): Promise<void> {
  for (const { data } of due) {
    const before = await newestData(to, target)
    const { save, mark } = writeSteps(to, target, withFieldNames({ kind: 'put', data }, before))
    const version = await save()
    await mark(before ? undefined : { ...target.stored?.customMetadata, ...firstMarks(to, target) })
    const read = await readSecret(to.client, to.mount, target.path, { version, exactNumbers: true })
    if (read.kind !== 'found' || !isSame(read.data, data))
      throw new CommandError('promotion-unfinished', 'reading the new version back did not return the expected data')
  }
}
