/** Turns the decided moves of one file into splices of its text. Everything between the splices stays byte for byte. */
import { type Candidate, type Target } from './entries.ts'
import { isBound, mentionsOf, type Module } from './module.ts'
import type { TaskSite } from './moves.ts'
import { jinjaOf } from './templates.ts'
import { type LineStart, linesOf, type Splice, topOf } from './tree.ts'
import { lineEndOf } from '../../../base/text/edit.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface Edit extends Candidate {
  /** Undefined: the value stays where it lies. */
  readonly target: Target | undefined
}

const HOMES = {
  2: { Variable: 'airflow.models', BaseHook: 'airflow.hooks.base' },
  3: { Variable: 'airflow.sdk', Connection: 'airflow.sdk' },
} as const

export function splicesOf(module: Module, edits: readonly Edit[], version: 2 | 3): Splice[] {
  // A file with the imports of Airflow 2 runs on both lines, and goes on doing so.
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
      ? `${imported('BaseHook', HOMES[2].BaseHook)}.get_connection(${quote}${id}${quote})`
      : `${imported('Connection', HOMES[3].Connection)}.get(${quote}${id}${quote})`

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
    // The keyword for a default differs between Airflow's two classes. Its position does not.
    if (target.field === undefined)
      return `${imported('Variable', HOMES[airflow].Variable)}.get(${quote}${target.id}${quote}${fallback === undefined ? '' : `, ${fallback}`})`
    const connection = fetched.get(site) ?? fetch(target.id, quote)
    if (target.field === 'port') return `str(${connection}.port)`
    return `${connection}.${target.field.replace(/^extra\.(.*)/, `extra_dejson.get(${quote}$1${quote})`)}`
  }
  for (const { edit, site } of sites) {
    const text = expression(edit, site)
    splices.push(site.how === 'in-place' ? { ...site.span, text } : line(site.to, site.before + text + site.after))
  }
  return [
    ...[...imports].sort().map((code) => line({ at: importPlace(module), indent: '' }, code)),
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
    // Nothing is left to format: the `f` goes, and the braces need no doubling.
    return [
      { start: formatted.at, end: formatted.at + 1, text: '' },
      ...group.map((site) => ({ ...site, text: site.jinja })),
    ]
  })
}

/** The name under which every function of the file can reach a class of Airflow. */
function airflowClass(module: Module, name: string): string | undefined {
  // The class Connection of airflow.models has no `get`.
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

function freeName(module: Module, wishes: readonly string[]): string {
  const isFree = (name: string): boolean =>
    mentionsOf(module, name).length === 0 && !module.imports.some(({ local }) => local === name)
  return wishes.find(isFree) ?? freeName(module, [`${wishes.at(-1)}_`])
}

/** Below the last import of Airflow or of `*`, or else below the last import. */
function importPlace({ imports, text, root }: Module): number {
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
    if (start < done) throw new Error('two edits of DAG code overlap')
    result += text.slice(done, start) + put
    done = end
    // A paragraph that goes takes the empty line above it along.
    const endsParagraph =
      put === '' && sorted[index + 1]?.start !== end && /^\n\r?\n/.test(text.slice(end - 1, end + 2))
    if (endsParagraph) result = result.replace(/(?<=\n)\r?\n$/, '')
  }
  return result + text.slice(done)
}
