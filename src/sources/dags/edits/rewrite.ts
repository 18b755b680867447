/**
 * Converts the planned changes to one file into splices, each of which replaces a range of text. Everything between the
 * splices is preserved byte for byte.
 */
import { type Candidate, type Target } from './entries.ts'
import { fieldCode, IMPORT_MODULES } from './lookups.ts'
import { isBound, mentionsOf, type Module } from './module.ts'
import type { TaskSite } from './moves.ts'
import { jinjaOf } from './templates.ts'
import { type LineStart, linesOf, type Splice, topOf } from './tree.ts'
import { lineEndOf } from '../../../base/text/edit.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface Edit extends Candidate {
  /**
   * The Vault entry that will hold the value. Undefined if the edit only moves code, and the value stays in its current
   * storage.
   */
  readonly target: Target | undefined
}

export function splicesOf(module: Module, edits: readonly Edit[], version: 2 | 3): Splice[] {
  // If the file already uses Airflow 2 import paths, use them for new imports too. Those paths work on both versions,
  // whereas an Airflow 3 path would break the file on Airflow 2.
  const airflow = module.imports.some(({ dotted }) => /^airflow\.(?:models|hooks|decorators)\b/.test(dotted))
    ? 2
    : version
  const lineEnd = lineEndOf(module.text)
  const line = ({ at, indent }: LineStart, code: string): Splice => ({
    start: at,
    end: at,
    text: indent + code + lineEnd,
  })
  const imports = new Set<string>()
  const imported = (name: string, home: string): string => {
    const local = airflowClass(module, name) ?? freeName(module, [name, `Airflow${name}`])
    if (!airflowClass(module, name)) imports.add(`from ${home} import ${name}${local === name ? '' : ` as ${local}`}`)
    return local
  }
  const fetch = (id: string, quote: string): string =>
    airflow === 2 || airflowClass(module, 'BaseHook')
      ? `${imported('BaseHook', IMPORT_MODULES[2].BaseHook)}.get_connection(${quote}${id}${quote})`
      : `${imported('Connection', IMPORT_MODULES[3].Connection)}.get(${quote}${id}${quote})`

  const splices: Splice[] = []
  const sites = edits.flatMap((edit) => edit.tasks.map((site) => ({ edit, site })))
  const fields = sites
    .filter(({ edit }) => edit.target?.field)
    .sort((a, b) => (a.site.lead?.at ?? 0) - (b.site.lead?.at ?? 0))
  const isOnly = new Set(fields.map(({ edit }) => edit.target?.id)).size === 1
  const fetched = new Map<TaskSite, string>()
  for (const group of groupBy(fields, ({ edit, site }) => `${edit.target?.id} ${site.lead?.block}`).values()) {
    const [
      {
        edit: { target, read },
        site: { lead },
      },
    ] = group
    if (group.length === 1 || lead === undefined || target === undefined) continue
    const name = freeName(module, [...(isOnly ? ['connection'] : []), `${target.id}_connection`])
    splices.push(line(lead, `${name} = ${fetch(target.id, read.quote)}`))
    for (const { site } of group) fetched.set(site, name)
  }

  const expression = ({ target, text, read: { quote, fallback } }: Edit, site: TaskSite): string => {
    if (target === undefined) return text
    // Pass the default positionally, because its keyword differs between Airflow's two `Variable` classes.
    if (target.field === undefined)
      return `${imported('Variable', IMPORT_MODULES[airflow].Variable)}.get(${quote}${target.id}${quote}${fallback === undefined ? '' : `, ${fallback}`})`
    return fieldCode(fetched.get(site) ?? fetch(target.id, quote), target.field, quote)
  }
  for (const { edit, site } of sites) {
    const text = expression(edit, site)
    splices.push(site.how === 'in-place' ? { ...site.span, text } : line(site.to, site.before + text + site.after))
  }
  return [
    ...[...imports].sort().map((code) => line({ at: importOffset(module), indent: '' }, code)),
    ...splices,
    ...templateSplices(edits),
    ...edits.flatMap(({ removal }) => (removal ? [{ ...removal, text: '' }] : [])),
  ]
}

function templateSplices(edits: readonly Edit[]): Splice[] {
  const sites = edits.flatMap(({ read, target, templates }) =>
    templates.map((site) => ({ ...site, jinja: `{{ ${jinjaOf({ ...read, name: target?.id ?? read.name }, site)} }}` })),
  )
  return [...groupBy(sites, ({ formatted }) => `${formatted?.at}`).values()].flatMap((group): Splice[] => {
    const [{ formatted }] = group
    if (formatted === undefined) return group.map((site) => ({ ...site, text: site.quote + site.jinja + site.quote }))
    if (formatted.braces > 2 * group.length) return group.map((site) => ({ ...site, text: `{{${site.jinja}}}` }))
    // No f-string placeholders remain, so remove the `f` prefix and do not double the braces.
    return [
      { start: formatted.at, end: formatted.at + 1, text: '' },
      ...group.map((site) => ({ ...site, text: site.jinja })),
    ]
  })
}

/**
 * Returns the local name of an Airflow class that is imported at module level and never rebound, or undefined if there
 * is no such import.
 */
function airflowClass(module: Module, name: string): string | undefined {
  // Only the SDK's `Connection` class has `get`. The one in airflow.models does not.
  const home = name === 'Connection' ? 'airflow.sdk.' : 'airflow.'
  return module.imports.find(
    ({ local, dotted, statement }) =>
      dotted.startsWith(home) &&
      dotted.endsWith(`.${name}`) &&
      statement.parent?.type === 'module' &&
      module.imports.filter((other) => other.local === local).length === 1 &&
      !mentionsOf(module, local).some(isBound),
  )?.local
}

function freeName(module: Module, candidateNames: readonly string[]): string {
  const isFree = (name: string): boolean =>
    mentionsOf(module, name).length === 0 && !module.imports.some(({ local }) => local === name)
  return candidateNames.find(isFree) ?? freeName(module, [`${candidateNames.at(-1)}_`])
}

/** Returns the offset for a new import: after the last Airflow or wildcard import, or else after the last import. */
function importOffset({ imports, text, root }: Module): number {
  const lines = imports.filter(
    ({ statement }) => statement.parent?.type === 'module' && text[(linesOf(text, statement)?.end ?? 0) - 1] === '\n',
  )
  const last = lines.findLast(({ dotted }) => /^airflow\b|\*$/.test(dotted)) ?? lines.at(-1)
  return (last ? linesOf(text, last.statement)?.end : topOf(text, root)?.at) ?? 0
}

export function spliced(text: string, splices: readonly Splice[]): string {
  let result = ''
  let done = 0
  const sorted = splices.toSorted((a, b) => a.start - b.start || a.end - b.end)
  for (const [index, { start, end, text: put }] of sorted.entries()) {
    if (start < done) throw new Error('two edits to the same DAG file overlap')
    result += text.slice(done, start) + put
    done = end
    // When a whole paragraph of code is removed, also remove the blank line above it.
    const endsParagraph =
      put === '' && sorted[index + 1]?.start !== end && /^\n\r?\n/.test(text.slice(end - 1, end + 2))
    if (endsParagraph) result = result.replace(/(?<=\n)\r?\n$/, '')
  }
  return result + text.slice(done)
}
