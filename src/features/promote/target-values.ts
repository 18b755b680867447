/**
 * The hosts and secrets that a user enters for the target of a promotion, in place of the source's. Pure.
 *
 * Invariant: these values are put into a version before it is written, so the target never serves the source's.
 */
import { isLoopbackHost } from '../../base/text/loopback.ts'
import { type Changes, isSame, type Values, withChanges } from '../../core/entries/content.ts'
import { type Entry, versionOf } from '../../core/entries/entry.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import { settingFields } from '../../hub/env-vars.ts'
import { mustDiffer } from '../../hub/field-secrecy.ts'
import { assembleData, fieldsOf, textOf } from '../../hub/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { type EnteredFields, lastPromotion } from './record.ts'
import { isKeptInVault } from '../../hub/rotation-methods.ts'

export interface TargetValues extends EnteredFields {
  /** The values of the kept and entered fields. A field that was removed in the target stays removed. */
  readonly values: Changes
  /** The fields that were entered, but whose values are deleted or were never written. */
  readonly lost: readonly string[]
}

interface Sources {
  readonly present: SecretData | undefined
  /** Undefined if the user was not asked about this entry. */
  readonly answers: Changes | undefined
  /** Whether the user ordered the values that were entered earlier to be replaced. */
  readonly replace: boolean
}

export function targetValues(target: Entry, { present, answers, replace }: Sources): TargetValues {
  const record = replace ? undefined : lastPromotion(target.stored?.customMetadata ?? {})
  const earlier = [...(record?.kept ?? []), ...(record?.entered ?? [])].filter((field) => isFromVault(target, field))
  const unwritten = record?.target === versionOf(target) ? record.entered : []
  const lost = earlier.filter((field) => present === undefined || unwritten.includes(field))
  const kept = earlier.filter((field) => !lost.includes(field))
  const stored = present && fieldsOf(target, present)
  return {
    kept,
    entered: [...(answers?.keys() ?? [])],
    values: new Map([...kept.map((field) => [field, stored?.get(field)] as const), ...(answers ?? [])]),
    lost: answers === undefined ? lost : [],
  }
}

/** Whether only Vault has the field's value, so that `plenum apply` leaves it alone. */
export function isFromVault({ declared }: Entry, field: string): boolean {
  return declared?.external !== false || isKeptInVault(declared, field)
}

/**
 * Returns the source's `data` with the target's values. Returns undefined if the two cannot be combined, because one
 * has a URI or an unparsed `extra` where the other has separate fields.
 */
export function withTargetValues(entry: Entry, data: SecretData, values: Changes): SecretData | undefined {
  if (values.size === 0) return data
  const given = fieldsOf(entry, data)
  const contains = (outer: string, inner: string): boolean =>
    inner.startsWith(`${outer}.`) || (isUri(entry, outer) && !values.has(outer))
  if ([...values.keys()].some((own) => [...given.keys()].some((one) => contains(one, own) || contains(own, one))))
    return undefined
  const isText = entry.kind === 'connection' && typeof data.reveal()['extra'] === 'string'
  // An `extra` that was a string stays one, which preserves the exact formatting of its numbers.
  return assembleData(entry.kind, withChanges(given, values)).map((clear) =>
    isText && typeof clear['extra'] === 'object' ? { ...clear, extra: JSON.stringify(clear['extra']) } : clear,
  )
}

function isUri({ kind }: Entry, field: string): boolean {
  return kind === 'connection' && ['conn_uri', 'uri'].includes(field)
}

/** A host, login or secret that a promotion would make the same in both environments. */
export interface ReusedField {
  readonly field: string
  readonly isSecret: boolean
  readonly isLoopback: boolean
  /** Whether the user can enter another value. */
  readonly isOffered: boolean
}

/** Some hooks take the address from `extra`, such as Kafka's `bootstrap.servers` and AWS's `endpoint_url`. */
const HOST_FIELD = /^(?:extra\.(?:.*[._])?)?(?:hosts?|servers?|endpoint|url)$/i

export function reusedFields(
  entry: Entry,
  { source, present, after }: Record<'source' | 'present' | 'after', Values>,
): ReusedField[] {
  const type = typeOf(entry, after)
  const uri = [...after.keys()].find((field) => isUri(entry, field))
  const settings = settingFields(entry.declared?.envVars)
  const found = [...after].flatMap(([field, value]) => {
    if (settings.has(field)) return []
    if (!isSame(value, source.get(field)) || isSame(value, present.get(field))) return []
    const isSecret = mustDiffer({ ...entry, type, field, source: entry.declared?.fields.get(field) }, value)
    const isHost = HOST_FIELD.test(field) && typeof value.reveal() === 'string'
    if (!isSecret && !(entry.kind === 'connection' && (isHost || field === 'login'))) return []
    const isLoopback = isHost && namesLoopback(textOf(value).reveal())
    return { field, isSecret, isLoopback, isOffered: isFromVault(entry, field) && field === (uri ?? field) }
  })
  return found.sort((a, b) => Number(a.isSecret) - Number(b.isSecret))
}

/** A connection's host may have a port, or be a URL. */
function namesLoopback(host: string): boolean {
  const [, name = ''] = /^(?:[\w+.:-]+:\/\/)?(?:[^/@]*@)?(\[.*?\]|[^:/?#;,]*)/.exec(host) ?? []
  return isLoopbackHost(host) || isLoopbackHost(name.toLowerCase())
}
