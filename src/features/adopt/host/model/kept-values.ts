/** Decides which of a host's values `plenum adopt -e ENV` writes to Vault. Pure. */
import { groupBy } from '../../../../base/collections/groups.ts'
import { isSameJson, sensitive } from '../../../../base/sensitive/index.ts'
import {
  changedFields,
  type CurrentValue,
  nameOf,
  REVOKED,
  type ValueName,
  type VaultValue,
} from '../../../../core/switch-over/compare.ts'
import { variableOf } from '../../../../core/switch-over/in-variables.ts'
import { envVarDefining, isForAirflow } from '../../../../hub/env-vars.ts'
import { listedAs } from '../../../../hub/alerts.ts'
import { splitFieldPath } from '../../../../hub/field-path.ts'
import { type DeclaredEntry, flattenData, type Hub } from '../../../../hub/index.ts'
import { addressOf } from '../../../../sources/read/collisions.ts'
import type { FoundEntry, ImportedEntry } from '../../../../sources/read/index.ts'
import { matches } from '../../../../sources/read/patterns.ts'
import type { RowUse } from '../../../doctor/index.ts'
import { isSetting } from '../../../../sources/read/setting-variables.ts'
import { writerOf } from '../../model/row-users.ts'
import { imported } from '../../clone/model/given-values.ts'
import { plenum } from '../../../../base/findings/command-line.ts'

export interface LeftValue {
  readonly name: ValueName
  readonly why: string
}

/** One name's value. For a service secret, the entry has only that name's field. */
export interface Write {
  readonly name: ValueName
  readonly entry: ImportedEntry
}

export interface KeptValues {
  readonly declared: readonly Write[]
  readonly undeclared: readonly FoundEntry[]
  readonly left: readonly LeftValue[]
  /** The rows that stay in Airflow's database by design. */
  readonly rows: readonly ValueName[]
}

type Outcome = Pick<Write, 'entry'> | { readonly found: FoundEntry } | Pick<LeftValue, 'why'> | { readonly stays: true }

interface Context {
  readonly hub: Hub
  readonly inVault: readonly VaultValue[]
  readonly uses: readonly RowUse[]
  readonly except: readonly string[]
}

export function keptValues(values: readonly CurrentValue[], { hub, inVault, uses, except }: Context): KeptValues {
  const stored = new Map(inVault.map((one) => [nameOf(one), one.digests]))
  const targets = targetsOf(hub)
  const outcomes = [...groupBy(values, nameOf)].flatMap(
    ([text, [value, ...others]]): ({ name: ValueName } & Outcome) | [] => {
      const [target, digests] = [targets.get(text), stored.get(text)]
      const isLike = (other: CurrentValue['digests'] | undefined): boolean =>
        other !== undefined && changedFields(value.digests, other).length === 0
      if (isExcepted(value, except)) return []
      const rival = others.find((one) => !isLike(one.digests))
      if (rival !== undefined) return { name: value, why: `${value.where} and ${rival.where} have different values` }
      if (digests === REVOKED) return { name: value, why: 'it is revoked in Vault' }
      if (target !== undefined) return isLike(digests) ? [] : { name: value, ...intoDeclared(value, target) }
      // A second copy would hide later changes to the listed variable.
      if (digests === undefined && value.source === 'environment' && envVarDefining(hub, value.kind, value.id))
        return []
      // Whatever Vault already has overrides the host's value, so that must be replaced even if it could stay.
      if (digests === undefined && value.source !== 'backend' && staysInPlace(value, hub, uses))
        return value.source === 'database' ? { name: value, stays: true } : []
      return { name: value, ...asNewEntry(value) }
    },
  )
  const writes = outcomes.flatMap((one) => ('entry' in one ? one : []))
  // A name whose value Vault already has is not among the writes, but still needs its field as it is.
  const byField = groupBy(values, (one) => fieldOf(targets.get(nameOf(one))))
  const rivalOf = ({ name }: Write): CurrentValue | undefined => {
    const field = fieldOf(targets.get(nameOf(name)))
    const sharing = (field !== undefined && byField.get(field)) || []
    const own = sharing.find((one) => nameOf(one) === nameOf(name))
    return own && sharing.find((one) => changedFields(own.digests, one.digests).length > 0)
  }
  return {
    declared: writes.filter((one) => rivalOf(one) === undefined),
    undeclared: outcomes.flatMap((one) => ('found' in one ? one.found : [])),
    rows: outcomes.flatMap((one) => ('stays' in one ? one.name : [])),
    left: [
      ...outcomes.flatMap((one) => ('why' in one ? one : [])),
      ...writes.flatMap((one) => {
        const rival = rivalOf(one)
        const fix =
          'Under env_vars, give each a value of its own, with `external: true`, and set the new one in the other environments'
        return rival === undefined
          ? []
          : {
              name: one.name,
              why: `plenum.yaml gives it the same value as ${nameOf(rival)}, but they differ here. ${fix}`,
            }
      }),
    ],
  }
}

/** As on a laptop, a pattern may also name the value's environment variable. */
export function isExcepted(value: ValueName, except: readonly string[]): boolean {
  const kind = value.kind === 'env' || value.kind === 'option' ? 'name' : value.kind
  const names = [value.id, value.id.toUpperCase(), variableOf(value)]
  return except.some((pattern) => names.some((name) => matches(pattern, name, kind)))
}

/** A variable has only one field. A connection's fields are not written one by one. */
function fieldOf(target: Target | undefined): string | undefined {
  if (target === undefined || target.entry.kind === 'connection') return undefined
  return JSON.stringify([target.entry.kind, target.entry.id, target.field ?? 'value'])
}

/** Joins the fields that several names give to one entry. */
export function entriesOf(writes: readonly Write[]): ImportedEntry[] {
  return [...groupBy(writes, ({ entry }) => addressOf(entry)).values()].map((group) => ({
    ...group[0].entry,
    data: sensitive(Object.fromEntries(group.flatMap(({ entry }) => Object.entries(entry.data.reveal())))),
  }))
}

interface Target {
  readonly entry: DeclaredEntry
  /** Set if the name is one field of the entry. */
  readonly field?: string
}

function targetsOf({ entries, airflow }: Hub): Map<string, Target> {
  const targets = new Map<string, Target>()
  for (const entry of entries) {
    const { kind, id, envVars = [] } = entry
    if (kind !== 'secret') targets.set(nameOf({ kind, id }), { entry })
    for (const [option, secret] of kind === 'secret' ? airflow.options : [])
      if (secret === id) targets.set(nameOf({ kind: 'option', id: option }), { entry, field: 'value' })
    for (const one of envVars)
      for (const service of [...(isForAirflow(one) ? [undefined] : []), ...(one.to ?? [])])
        targets.set(nameOf({ kind: 'env', id: one.name, service }), { entry, field: one.field })
  }
  return targets
}

const UNREADABLE: Outcome = { why: 'its value is not a valid entry' }

function intoDeclared({ data }: CurrentValue, { entry, field }: Target): Outcome {
  if (data === undefined) return UNREADABLE
  if (field !== undefined && entry.kind === 'connection')
    return { why: `it is the ${field} of connection ${entry.id}, which ${plenum('set')} changes` }
  const key = entry.kind === 'secret' && field !== undefined ? splitFieldPath(field).join() : undefined
  const own = key === undefined ? data : sensitive({ [key]: data.reveal()['value'] ?? '' })
  const [supplied] = [...(entry.external ? [] : flattenData(entry.kind, own))].filter(([name, value]) => {
    const declared = entry.fields.get(name)
    if (declared?.kind === 'literal') return !isSameJson(declared.value, value.reveal())
    return declared?.kind !== 'prompt' && declared?.kind !== 'generate'
  })
  if (supplied === undefined) return { entry: imported(entry, own) }
  return { why: `plenum.yaml decides the ${supplied[0]} of ${entry.id}: override it for this environment` }
}

/** Vault would defeat a later write and an edited setting. With teams apart, a guess could lock a team out. */
function staysInPlace({ kind, id, source, data }: CurrentValue, hub: Hub, uses: readonly RowUse[]): boolean {
  if (hub.teams !== undefined) return true
  if (writerOf(uses, { kind, id }, source === 'database') !== undefined) return true
  const isForAlerts = hub.airflow.alerts?.includes(listedAs({ kind, id })) === true
  return data !== undefined && !isForAlerts && isSetting({ kind, id, data })
}

function asNewEntry({ kind, id, data, where }: CurrentValue): Outcome {
  if (kind !== 'connection' && kind !== 'variable') return { why: `${plenum('import backend')} declares and copies it` }
  if (data === undefined) return UNREADABLE
  const origin = { source: 'airflow-db', where, place: { kind: 'backend', option: undefined } } as const
  return { found: { kind, id, data, origin, description: undefined, team: undefined, notes: [] } }
}
