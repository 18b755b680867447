/** Writes connections and variables in the formats of an export, and names those that a format cannot represent. Pure. */
import {
  checkConnectionId,
  connectionEnvName,
  type ExportedConnection,
  numbersSurvive,
  variableEnvName,
} from '../../airflow/index.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { ENV_LINES, type EnvFormat, fitsFormat } from '../services/index.ts'

export type ExportFormat = 'connections' | 'variables' | 'dotenv'

export type Named = Pick<Entry, 'kind' | 'id' | 'project'>

/** A connection or a variable, with its value. */
export type Item = Named & { readonly value: Sensitive<ExportedConnection | string> }

export type LeftOut = Named & { readonly reason: string; readonly hint: string | undefined }

export interface Formatted {
  /** Without a final line break. */
  readonly text: Sensitive<string>
  readonly exported: readonly Named[]
  readonly leftOut: readonly LeftOut[]
}

type Refusal = Pick<LeftOut, 'reason' | 'hint'>

/** `quoting` is for dotenv. Default: what python-dotenv, Docker Compose and shells all read alike. */
export function formatItems(items: readonly Item[], format: ExportFormat, quoting?: EnvFormat): Formatted {
  const isDotenv = format === 'dotenv'
  const byName = new Map<string, Item[]>()
  const nameOf = (item: Item): string => (isDotenv ? envName(item) : item.id)
  for (const item of items) byName.set(nameOf(item), [...(byName.get(nameOf(item)) ?? []), item])
  // Ids that differ only in case share one line of a dotenv file.
  const lines = new Set<string>()
  const exported: Named[] = []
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

const DOTENV_HEAD = '# Written by plenum export. It holds secrets: never commit it.'
const USE_JSON = 'use `plenum export connections` or `plenum export variables`'

function canShareLine(item: Item, other: Item): boolean {
  return item.id !== other.id && JSON.stringify(item.value.reveal()) === JSON.stringify(other.value.reveal())
}

function collision(item: Item, twin: Item): Refusal {
  return twin.id === item.id
    ? { reason: 'another team has the same id', hint: 'export each team with --project' }
    : { reason: `${visible(twin.id)} has another value, and would also be ${visible(envName(item))}`, hint: USE_JSON }
}

/** A variable is always a JSON string: Airflow would reformat any other value, and Airflow 3 unwraps `{"value": …}`. */
function jsonMember({ kind, id, value }: Item): string | Refusal {
  const reason = kind === 'connection' ? skippedByImport(id) : undefined
  if (reason !== undefined) return { reason, hint: 'rename it with `plenum rename`' }
  return asciiJson(`\n  ${JSON.stringify(id)}: ${JSON.stringify(value.reveal(), null, 2).replaceAll('\n', '\n  ')}`)
}

/** Why `airflow connections import` would skip this id. It would still exit with status 0. */
function skippedByImport(id: string): string | undefined {
  return checkConnectionId(id)?.text ?? (id.includes('..') ? 'Airflow 3.3 does not import an id with ".."' : undefined)
}

/** Airflow opens the file in the encoding of its locale. */
function asciiJson(json: string): string {
  return json.replaceAll(/[^\n -~]/g, unicodeEscape)
}

function unicodeEscape(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
}

function envName({ kind, id }: Named): string {
  return kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
}

function envLine(item: Item, quoting: EnvFormat | undefined): string | Refusal {
  // A shell would take a line with any other name for a command, and print its value in the error.
  if (!(quoting === 'compose' ? /^[\w.-]+$/ : /^\w+$/).test(item.id)) {
    const hint = /^[\w.-]+$/.test(item.id) ? `add --quoting compose, or ${USE_JSON}` : USE_JSON
    return { reason: 'its id cannot be part of the name of an environment variable', hint }
  }
  const clear = item.value.reveal()
  const text = typeof clear === 'string' ? clear : connectionJson(clear)
  if (!fitsFormat(sensitive(text), quoting ?? 'shell'))
    return { reason: 'it is over 64 KiB, or has a character that an environment variable cannot hold', hint: USE_JSON }
  if (quoting !== undefined) return ENV_LINES[quoting](envName(item), text)
  const quoted = portableQuote(text)
  if (quoted !== undefined) return `${envName(item)}=${quoted}`
  return {
    reason: 'python-dotenv, Docker Compose and shells would not all read its value alike',
    hint: 'choose one reader with --quoting compose, shell or systemd',
  }
}

/** JSON that `portableQuote` can always quote, because its strings have no character that a reader interprets. */
function connectionJson({ port, extra, ...texts }: ExportedConnection): string {
  return asciiJson(
    JSON.stringify({
      ...texts,
      // `from_json` drops the number 0.
      port: port === 0 ? '0' : port,
      extra: extra !== undefined && numbersSurvive(extra) ? JSON.parse(extra) : extra,
    }).replaceAll(/\\.|['$]/g, (found) => (/^\\[^\\]/.test(found) ? found : unicodeEscape(found))),
  )
}

/**
 * In single quotes python-dotenv and Compose take a backslash for an escape before a quote, python-dotenv also before a
 * backslash. In double quotes only python-dotenv keeps the backslash of `\$`. It expands `${` in both, and reads a
 * carriage return as a line feed.
 */
function portableQuote(text: string): string | undefined {
  if (/\$\{|\r/.test(text)) return undefined
  if (!/'|\\\\|\\$/.test(text)) return `'${text}'`
  return /[$`]/.test(text) ? undefined : `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}
