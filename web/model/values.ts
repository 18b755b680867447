/** What the entry screen may show of an entry's values without revealing a secret, and how sure it is of each. Pure. */
import type { JsonObject } from '../../src/airflow/connection.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import { type ConnectionSummary, LEFT_OUT, summarize } from '../../src/hub/connection-summary.ts'
import { isShowable } from '../../src/hub/field-secrecy.ts'
import { fieldsOf as unpackedFields } from '../../src/hub/stored-fields.ts'
import { type Entry, type History, isDecided, matchesCatalog } from './entry.ts'
import { type Fields, fieldsOf, lossOf } from './fields.ts'
import { isUri } from './form.ts'

/** What is kept after the values were read. It holds no secret. */
export interface Reading {
  /** Includes the settings inside a URI, or inside an `extra` that is stored as text. */
  readonly settings: Fields
  readonly summary: ConnectionSummary | undefined
  readonly loss: string | undefined
}

export function readingOf(entry: Entry, data: JsonObject): Reading {
  const summary = entry.kind === 'connection' ? summarize(sensitive(data)) : undefined
  const loss = lossOf(entry, data)
  // Any part of a URI that Airflow cannot read may be the password.
  const unpacked = summary ? [...unpackedFields(entry, sensitive(data))] : []
  const all = [...fieldsOf(data), ...unpacked.map(([name, value]) => [name, value.reveal()] as const)]
  const settings = new Map(all.filter(([name, value]) => isSetting(entry, summary?.type ?? '', name, value)))
  return { settings, summary, loss }
}

/** Whether "Show settings" may show this field. Only its value can settle that. */
export function mayBeSetting(entry: Entry, type: string, field: string): boolean {
  // A number passes wherever the name and the source of the field allow a setting.
  return entry.kind === 'connection' && isSetting(entry, type, field, 0)
}

function isSetting({ kind, id, declared }: Entry, type: string, field: string, value: Json): boolean {
  return isShowable({ kind, id, type, field, source: declared?.fields[field] }, sensitive(value))
}

export interface KnownValue {
  readonly value: Json
  /** `reported`: the writer or plenum.yaml says so, which may be wrong. `shortened`: only the start of a host. */
  readonly certainty: 'read' | 'reported' | 'shortened'
}

export function isWhole(one: KnownValue | undefined): one is KnownValue & { certainty: 'read' | 'reported' } {
  return one !== undefined && one.certainty !== 'shortened'
}

export type KnownValues = ReadonlyMap<string, KnownValue>

/** The fields that need no read, because the writer of a connection records them. */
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
    value === undefined || value === LEFT_OUT || names.includes(name) === isUri(names)
      ? []
      : known(name, value, name === 'host' && String(value).endsWith(LEFT_OUT) ? 'shortened' : 'reported'),
  )
  const exact = settings
    ? [...settings].flatMap(([name, value]) => known(name, value, 'read'))
    : appliedLiterals(entry, history, summary).flatMap(([name, value]) =>
        names.includes(name) ? known(name, value, 'reported') : [],
      )
  return new Map([...summarized, ...exact])
}

/** The fields of a connection that are not stored by themselves, and what each is a part of. */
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

/** None if Vault may hold something else. */
function appliedLiterals(entry: Entry, history: History, summary: ConnectionSummary | undefined): [string, Json][] {
  if (!isDecided(entry) || !matchesCatalog(history)) return []
  const literals = Object.entries(entry.declared?.fields ?? {}).flatMap(([name, source]): [string, Json][] =>
    source.kind === 'literal' ? [[name, source.value]] : [],
  )
  const stored = summaryFields(summary)
  const declared = Object.entries(summaryFields(summary && summarize(sensitive(Object.fromEntries(literals)))))
  return declared.some(([name, value]) => value !== undefined && value !== stored[name]) ? [] : literals
}
