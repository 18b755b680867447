/** Formats connections and variables for export, and reports those that the format cannot represent. Pure. */
import {
  checkConnectionId,
  connectionEnvName,
  type ExportedConnection,
  numbersSurvive,
  variableEnvName,
} from '../../airflow/index.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { ENV_LINES, type EnvFormat, fitsFormat } from '../../core/env-files/env-text.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type ExportFormat = 'connections' | 'variables' | 'dotenv'

export type EntryIdentity = Pick<Entry, 'id' | 'project'> & { readonly kind: Entry['kind'] | 'env' }

/** A connection or a variable, with its value. */
export type Item = EntryIdentity & { readonly value: Sensitive<ExportedConnection | string> }

export type LeftOut = EntryIdentity & { readonly reason: string; readonly hint: string | undefined }

export interface Formatted {
  /** The export's contents, without a trailing newline. */
  readonly text: Sensitive<string>
  readonly exported: readonly EntryIdentity[]
  readonly leftOut: readonly LeftOut[]
}

type Refusal = Pick<LeftOut, 'reason' | 'hint'>

/**
 * Formats the items. `quoting` applies only to dotenv, and defaults to a style that python-dotenv, Docker Compose and
 * shells all parse the same way.
 */
export function formatItems(items: readonly Item[], format: ExportFormat, quoting?: EnvFormat): Formatted {
  const isDotenv = format === 'dotenv'
  const byName = new Map<string, Item[]>()
  const nameOf = (item: Item): string => (isDotenv ? envName(item) : item.id)
  for (const item of items) byName.set(nameOf(item), [...(byName.get(nameOf(item)) ?? []), item])
  // Use a set to drop duplicates: ids that differ only in case can produce the same dotenv line.
  const lines = new Set<string>()
  const exported: EntryIdentity[] = []
  const leftOut: LeftOut[] = []
  for (const item of items) {
    const { value: _, ...named } = item
    const twin = byName.get(nameOf(item))?.find((other) => other !== item && !canShareLine(item, other))
    const line = twin === undefined ? (isDotenv ? envLine(item, quoting) : jsonMember(item)) : collision(item, twin)
    if (typeof line === 'string') {
      lines.add(line)
      exported.push(named)
    } else leftOut.push({ ...named, ...line })
  }
  const text = isDotenv ? [DOTENV_HEAD, ...lines].join('\n') : `{${[...lines].join(',')}\n}`
  return { text: sensitive(text), exported, leftOut }
}

const DOTENV_HEAD = '# Written by plenum export. This file contains secrets: never commit it.'
const useJson = (): string => `use ${plenum('export connections')} or ${plenum('export variables')}`

function canShareLine(item: Item, other: Item): boolean {
  return item.id !== other.id && JSON.stringify(item.value.reveal()) === JSON.stringify(other.value.reveal())
}

function collision(item: Item, twin: Item): Refusal {
  return twin.id === item.id
    ? { reason: 'another team has an entry with the same id', hint: 'export each team separately with --project' }
    : {
        reason: `the entry ${visible(twin.id)} would also be exported as ${visible(envName(item))}, but has a different value`,
        hint: useJson(),
      }
}

/**
 * Formats one entry as a property of the exported JSON object. A variable's value is always written as a string, to
 * keep it intact. On import, Airflow reformats other JSON types, and Airflow 3 unwraps `{"value": …}`.
 */
function jsonMember({ kind, id, value }: Item): string | Refusal {
  const reason = kind === 'connection' ? skippedByImport(id) : undefined
  if (reason !== undefined) return { reason, hint: `rename it with ${plenum('rename')}` }
  return asciiJson(`\n  ${JSON.stringify(id)}: ${JSON.stringify(value.reveal(), null, 2).replaceAll('\n', '\n  ')}`)
}

/**
 * Returns the reason why `airflow connections import` would skip this id, if any. That command exits with status 0 even
 * when it skips ids.
 */
function skippedByImport(id: string): string | undefined {
  return (
    checkConnectionId(id)?.text ??
    (id.includes('..') ? 'Airflow 3.3 and 3.4 do not import ids that contain ".."' : undefined)
  )
}

/** Escapes non-ASCII characters, because Airflow opens the file with its locale's encoding. */
function asciiJson(json: string): string {
  return json.replaceAll(/[^\n -~]/g, unicodeEscape)
}

function unicodeEscape(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
}

function envName({ kind, id }: EntryIdentity): string {
  if (kind === 'env') return id
  return kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
}

function envLine(item: Item, quoting: EnvFormat | undefined): string | Refusal {
  // Reject ids that make an invalid variable name. A shell would try to run such a line as a command, and would print
  // the secret in its error message.
  if (!(quoting === 'compose' ? /^[\w.-]+$/ : /^\w+$/).test(item.id)) {
    const hint = /^[\w.-]+$/.test(item.id) ? `pass --quoting compose, or ${useJson()}` : useJson()
    return { reason: 'its id is not valid in an environment variable name', hint }
  }
  const plaintext = item.value.reveal()
  const text = typeof plaintext === 'string' ? plaintext : connectionJson(plaintext)
  if (!fitsFormat(sensitive(text), quoting ?? 'shell'))
    return {
      reason: 'its value is larger than 64 KiB or contains a character that is not allowed in an environment variable',
      hint: item.kind === 'env' ? `${plenum(`show ${item.id} --reveal`)} prints it` : useJson(),
    }
  if (quoting !== undefined) return ENV_LINES[quoting](envName(item), text)
  const quoted = portableQuote(text)
  if (quoted !== undefined) return `${envName(item)}=${quoted}`
  return {
    reason: 'python-dotenv, Docker Compose and shells need different quoting for its value',
    hint: 'choose the program that will read the file: --quoting compose, shell or systemd',
  }
}

/**
 * Serializes a connection as JSON, and escapes every character that a dotenv parser would interpret. `portableQuote`
 * can therefore always quote the result.
 */
export function connectionJson({ port, extra, ...texts }: ExportedConnection): string {
  return asciiJson(
    JSON.stringify({
      ...texts,
      // Write port 0 as a string, because Airflow's `from_json` drops the number 0.
      port: port === 0 ? '0' : port,
      extra: extra !== undefined && numbersSurvive(extra) ? JSON.parse(extra) : extra,
    }).replaceAll(/\\.|['$]/g, (found) => (/^\\[^\\]/.test(found) ? found : unicodeEscape(found))),
  )
}

/**
 * Quotes a value so that python-dotenv, Compose and shells all parse it the same way. Returns undefined if that is
 * impossible. The parsers differ in these ways:
 * - In single quotes, python-dotenv and Compose treat `\'` as an escape. python-dotenv also treats `\\` as an escape.
 * - In double quotes, python-dotenv keeps the backslash of `\$`, and the other parsers remove it.
 * - python-dotenv expands `${` in both kinds of quotes, and reads a carriage return as a line feed.
 */
function portableQuote(text: string): string | undefined {
  if (/\$\{|\r/.test(text)) return undefined
  if (!/'|\\\\|\\$/.test(text)) return `'${text}'`
  return /[$`]/.test(text) ? undefined : `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}
