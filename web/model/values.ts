/**
 * Determines which of an entry's values are safe to show. Also tracks whether each value was read from the entry or
 * comes from a less reliable source, such as metadata. Pure.
 */
import type { JsonObject } from '../../src/airflow/connection.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import { type ConnectionSummary, OMISSION_MARKER, summarize } from '../../src/hub/connection-summary.ts'
import { isShowable } from '../../src/hub/field-secrecy.ts'
import { fieldsOf as unpackedFields } from '../../src/hub/stored-fields.ts'
import { type Entry, type History, isDefinedInConfig, matchesCatalog } from './entry.ts'
import { type Fields, fieldsOf, unusableReason } from './fields.ts'
import { isUri } from './form.ts'

/** The information that stays in memory after an entry's values are read. Contains no secrets. */
export interface Reading {
  /** The non-secret fields, including those inside a URI or inside an `extra` that is stored as a string. */
  readonly settings: Fields
  readonly summary: ConnectionSummary | undefined
  readonly loss: string | undefined
}

export function readingOf(entry: Entry, data: JsonObject): Reading {
  const summary = entry.kind === 'connection' ? summarize(sensitive(data)) : undefined
  const loss = unusableReason(entry, data)
  // Split a URI into fields only if Airflow can parse it. In a malformed URI, any part might be the password.
  const unpacked = summary ? [...unpackedFields(entry, sensitive(data))] : []
  const all = [...fieldsOf(data), ...unpacked.map(([name, value]) => [name, value.reveal()] as const)]
  const settings = new Map(all.filter(([name, value]) => isSetting(entry, summary?.type ?? '', name, value)))
  return { settings, summary, loss }
}

/** Returns whether "Show settings" might show this field. The final decision depends on the field's value. */
export function mayBeSetting(entry: Entry, type: string, field: string): boolean {
  // The real value is not known yet, so test with a number. A number never looks like a secret, so the result depends
  // only on the field's name and source.
  return entry.kind === 'connection' && isSetting(entry, type, field, 0)
}

function isSetting({ kind, id, declared }: Entry, type: string, field: string, value: Json): boolean {
  return isShowable({ kind, id, type, field, source: declared?.fields[field] }, sensitive(value))
}

export interface KnownValue {
  readonly value: Json
  /**
   * How reliable the value is. `read`: read from the entry itself. `reported`: taken from the entry's metadata or from
   * plenum.yaml, so it may be wrong. `shortened`: a truncated host name.
   */
  readonly certainty: 'read' | 'reported' | 'shortened'
}

export function isWhole(one: KnownValue | undefined): one is KnownValue & { certainty: 'read' | 'reported' } {
  return one !== undefined && one.certainty !== 'shortened'
}

export type KnownValues = ReadonlyMap<string, KnownValue>

/**
 * The fields that can be shown without reading the secret. Plenum copies them to a connection's metadata when it writes
 * the connection.
 */
export const SUMMARIZED: readonly string[] = ['conn_type', 'host', 'port']

interface Sources {
  readonly entry: Entry
  readonly history: History | undefined
  readonly names: readonly string[]
  readonly summary: ConnectionSummary | undefined
  readonly settings: Fields | undefined
}

export function knownValues({ entry, history, names, summary, settings }: Sources): KnownValues {
  if (history?.state !== 'there') return new Map()
  const summarized = Object.entries(summaryFields(summary)).flatMap(([name, value]) =>
    value === undefined || value === OMISSION_MARKER || names.includes(name) === isUri(names)
      ? []
      : known(name, value, name === 'host' && String(value).endsWith(OMISSION_MARKER) ? 'shortened' : 'reported'),
  )
  const exact = settings
    ? [...settings].flatMap(([name, value]) => known(name, value, 'read'))
    : appliedLiterals(entry, history, summary).flatMap(([name, value]) =>
        names.includes(name) ? known(name, value, 'reported') : [],
      )
  return new Map([...summarized, ...exact])
}

/**
 * Some connection fields are not stored separately, but inside the URI or `extra`. Maps each such field to the stored
 * field that contains it.
 */
export function partsOf(names: readonly string[], values: KnownValues): Map<string, string> {
  const whole = isUri(names) ? 'the URI' : names.includes('extra') ? 'extra' : undefined
  const parts = [...(isUri(names) ? ['conn_type'] : []), ...values.keys()].filter((name) => !names.includes(name))
  return new Map(whole === undefined ? [] : parts.map((name) => [name, whole]))
}

function known(name: string, value: Json, certainty: KnownValue['certainty']): [string, KnownValue][] {
  return [[name, { value, certainty }]]
}

function summaryFields(summary: ConnectionSummary | undefined): Record<string, string | number | undefined> {
  return { conn_type: summary?.type, host: summary?.host, port: summary?.port }
}

/**
 * Returns the literal values declared in plenum.yaml. Returns an empty list if those values may no longer match Vault.
 */
function appliedLiterals(entry: Entry, history: History, summary: ConnectionSummary | undefined): [string, Json][] {
  if (!isDefinedInConfig(entry) || !matchesCatalog(history)) return []
  const literals = Object.entries(entry.declared?.fields ?? {}).flatMap(([name, source]): [string, Json][] =>
    source.kind === 'literal' ? [[name, source.value]] : [],
  )
  const stored = summaryFields(summary)
  const declared = Object.entries(summaryFields(summary && summarize(sensitive(Object.fromEntries(literals)))))
  return declared.some(([name, value]) => value !== undefined && value !== stored[name]) ? [] : literals
}
