/**
 * Converts the planned changes to one file into splices, each of which replaces a range of text. Everything between the
 * splices is preserved byte for byte.
 */
import type { Edit, MovedRead } from './survey.ts'
import { jinjaOf } from './templates.ts'
import type { Splice } from './tree.ts'
import { lineEndOf } from '../../../base/text/edit.ts'
import { groupBy } from '../../../base/collections/groups.ts'

/** Returns a file's text after the edits. */
export function rewrite(text: string, edits: readonly Edit[]): string {
  const moves = edits.filter((edit) => 'tasks' in edit)
  return spliced(text, [
    ...taskSplices(moves, lineEndOf(text)),
    ...templateSplices(moves),
    ...moves.flatMap(({ removal }) => (removal ? [{ ...removal, text: '' }] : [])),
    ...edits.flatMap((edit) => ('splices' in edit ? edit.splices : [])),
  ])
}

function taskSplices(moves: readonly MovedRead[], lineEnd: string): Splice[] {
  const sites = moves.flatMap(({ tasks }) => tasks)
  return sites.map(({ at, indent, code }) => ({ start: at, end: at, text: indent + code + lineEnd }))
}

function templateSplices(moves: readonly MovedRead[]): Splice[] {
  const sites = moves.flatMap(({ read, templates }) =>
    templates.map((site) => ({ ...site, jinja: `{{ ${jinjaOf(read, site)} }}` })),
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

function spliced(text: string, splices: readonly Splice[]): string {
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
