/** Builds the text of each row of a plan. `render.ts` aligns and colours the rows. */
import { defaultExternalHint, MANAGED_BY, SOURCE, WRITTEN_VERSION } from '../../hub/index.ts'
import { declareHint, NOT_DECLARED } from '../../hub/external.ts'
import { visible } from '../../base/sensitive/index.ts'
import { hasRevoked, revertsHint, revertsText } from './held-back.ts'
import {
  type ActualHidden,
  type Address,
  type Blocked,
  type Change,
  type Drift,
  type FieldChange,
  type Plan,
  type Shadow,
  type ListChange,
} from './plan.ts'
import { plural } from '../../base/text/plural.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'

export interface Row {
  readonly sign: string
  readonly tone: 'good' | 'bad' | 'warn' | 'dim'
  readonly kind: string
  readonly id: string
  readonly text: string
  /** A note in parentheses after the text. */
  readonly note: string
  /** A hint that is printed below the row. */
  readonly hint: string
}

/** The maximum number of fields listed on one line. */
const MAX_FIELDS = 6

export function changeRow(change: Change, all: boolean): Row {
  const row = { ...named(change.address), hint: sourcesText(change), ...CHANGE_ROWS[change.action](change, all) }
  const { place } = change
  if (place === undefined || place.kind === 'original') return row
  if (place.kind === 'move')
    return { ...row, sign: '>', text: visible(`moves from ${place.from} to ${place.path}`), note: '' }
  const text = visible(place.kind === 'copy' ? `copy at ${place.path}` : `no longer needed at ${place.path}`)
  return { ...row, text, note: place.kind === 'copy' ? '' : row.note }
}

function sourcesText(change: Change): string {
  const back = visible(revertsText(change.returns ?? []))
  const recovered = change.recovery?.fields.map(visible).join(', ')
  const recovers = recovered === undefined ? '' : `recovers ${recovered} from an earlier version, unless it was revoked`
  return [originsText(change), recovers, back, change.caution ?? ''].filter((line) => line !== '').join('\n')
}

/**
 * Returns one line per origin, such as `from the overrides of prod, plenum.yaml:12:7: host, password ($DB_PASSWORD in
 * .env)`.
 */
function originsText({ origins = [] }: Change): string {
  const lines = new Map<string, string[]>()
  for (const { field, at, overrides, reference, source } of origins) {
    const place = overrides === null ? at : `the overrides of ${overrides}, ${at}`
    const from = source === undefined ? reference : `$${source}`
    lines.set(place, [...(lines.get(place) ?? []), from === null ? field : `${field} (${from})`])
  }
  return [...lines].map(([place, fields]) => visible(`from ${place}: ${fields.join(', ')}`)).join('\n')
}

type ChangeRow = Omit<Row, 'kind' | 'id' | 'hint'>

const CHANGE_ROWS: Readonly<Record<Change['action'], (change: Change, all: boolean) => ChangeRow>> = {
  create: ({ cas }) => ({ sign: '+', tone: 'good', text: '', note: cas > 0 ? `(version ${cas} was deleted)` : '' }),
  update: ({ cas, fields }, all) => {
    const note = cas > 0 ? `(version ${cas} -> ${cas + 1})` : ''
    return { sign: '~', tone: 'warn', text: fieldsText(fields, all), note }
  },
  mark: ({ cas, fields }) => ({
    sign: '=',
    tone: 'dim',
    text: markText(fields),
    note: cas > 0 ? `(version ${cas})` : '',
  }),
  delete: ({ cas }) => {
    const note = cas > 0 ? `(version ${cas}, can be undeleted)` : ''
    return { sign: '-', tone: 'bad', text: 'no longer declared', note }
  },
}

export function driftRow(drift: Drift, now: number, all: boolean): Row {
  const fields = drift.fields.length === 0 ? '' : `: ${fieldsText(drift.fields, all)}`
  const note = drift.version === 0 ? '' : `(version ${drift.version}, ${ageText(now - drift.changedAt)})`
  const row = { ...named(drift.address), sign: '!', tone: 'warn', note } as const
  const { reason, path, returns = [], held } = drift
  if (reason === 'removal') return { ...row, text: visible(held?.text ?? ''), note: '', hint: held?.hint ?? '' }
  if (reason === 'goes-back' || hasRevoked(returns))
    return { ...row, text: visible(revertsText(returns)), note: '', hint: revertsHint(returns) }
  return {
    ...row,
    text: `${path === undefined ? '' : `${visible(path)}: `}${DRIFT_TEXT[reason]}${fields}`,
    hint: returns.length === 0 ? '' : visible(`with --overwrite, ${revertsText(returns)}`),
  }
}

const DRIFT_TEXT: Readonly<Record<Exclude<Drift['reason'], 'goes-back' | 'removal'>, string>> = {
  changed: 'changed in Vault since Plenum wrote it',
  foreign: 'not created by Plenum, and differs from plenum.yaml',
  'other-hub': 'created by Plenum for another hub',
}

export function blockedRow({ address, text, hint }: Blocked): Row {
  return { ...named(address), sign: 'x', tone: 'bad', text: visible(text), note: '', hint: visible(hint) }
}

export function missingRow(address: Address, { restoreHints, addHints }: Pick<Plan, 'restoreHints' | 'addHints'>): Row {
  const text = 'declared as external, but not found in Vault'
  return {
    ...named(address),
    sign: 'x',
    tone: 'bad',
    text,
    note: '',
    hint: restoreHints?.[address] ?? addHints?.[address] ?? defaultExternalHint(),
  }
}

export function shadowRow({ address, variable, where }: Shadow): Row {
  const text = visible(`${variable} is also set in ${where}: Airflow uses that value when Vault fails`)
  return { ...named(address), sign: '!', tone: 'warn', text, note: '', hint: '' }
}

export function unmanagedRow(address: Address): Row {
  const text = 'not declared in plenum.yaml, left unchanged'
  return { ...named(address), sign: '?', tone: 'dim', text, note: '', hint: '' }
}

const LIST_ROWS = {
  added: { sign: '+', tone: 'good', text: 'programs get it from their next start' },
  changed: { sign: '~', tone: 'warn', text: 'its source or its readers change' },
  removed: { sign: '-', tone: 'bad', text: 'programs no longer get it from their next start' },
} as const

export function envVarRow({ name, change }: ListChange): Row {
  return { kind: 'env', id: name, ...LIST_ROWS[change], note: '', hint: '' }
}

export function hostRow({ host, roles }: NonNullable<Plan['hosts']>[number]): Row {
  const text = roles.length === 0 ? "Airflow's files change" : `gets the login of ${roles.join(', ')}`
  return { kind: 'host', id: host, sign: '~', tone: 'warn', text, note: '', hint: '' }
}

export function pendingEnvVarRow(name: string): Row {
  const text = 'added with a command and not declared in this plenum.yaml, still served'
  return { kind: 'env', id: name, sign: '?', tone: 'dim', text, note: '', hint: pendingEnvVarHint() }
}

export const pendingEnvVarHint = (): string =>
  `commit its line under env_vars and apply that, or run ${plenum('remove NAME')}`

export function fromUiRow(address: Address): Row {
  return { ...unmanagedRow(address), text: NOT_DECLARED, hint: declareHint() }
}

export function hiddenRow(address: ActualHidden['address']): Row {
  const text = address.startsWith('folder:')
    ? 'this token may not list the folder, so only declared entries were checked'
    : 'skipped: this token may not read it'
  return { ...named(address), sign: '?', tone: 'warn', text, note: '', hint: '' }
}

function named(address: ActualHidden['address']): { readonly kind: string; readonly id: string } {
  const colon = address.indexOf(':')
  const resource = { kind: address.slice(0, colon), id: address.slice(colon + 1) }
  const variable = storedEnvName(resource)
  return variable === undefined ? resource : { kind: 'env', id: variable }
}

/** Lists the changed fields, for example `password changed; extra.read_only added`. */
function fieldsText(fields: readonly FieldChange[], all: boolean): string {
  const named = all ? fields : fields.slice(0, MAX_FIELDS)
  const rest = fields.length - named.length
  const texts = named.map(({ field, change }) => `${visible(field)} ${change}`)
  return [...texts, ...(rest === 0 ? [] : [`${rest} more`])].join('; ')
}

function markText(fields: readonly FieldChange[]): string {
  if (fields.some(({ field }) => field === MANAGED_BY))
    return 'already matches plenum.yaml: marked as managed by Plenum'
  if (fields.some(({ field, change }) => field === SOURCE && change === 'removed'))
    return 'already matches plenum.yaml: now managed through that file'
  if (fields.every(({ field }) => field === WRITTEN_VERSION)) return 'completes an interrupted apply'
  return fieldsText(
    fields.filter(({ field }) => field !== WRITTEN_VERSION),
    true,
  )
}

function ageText(ms: number): string {
  const units: readonly (readonly [number, string])[] = [
    [86_400_000, 'day'],
    [3_600_000, 'hour'],
    [60_000, 'minute'],
  ]
  const unit = units.find(([size]) => ms >= size)
  return unit === undefined ? 'just now' : `${plural(Math.floor(ms / unit[0]), unit[1])} ago`
}
