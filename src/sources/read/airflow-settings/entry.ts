/**
 * Reads the fields of a list entry in `airflow_settings.yaml` as the strings that the Astro CLI passes to Airflow. The
 * CLI is written in Go and converts unquoted scalars: `true` becomes 1, and 1.50 becomes 1.5.
 *
 * As in the CLI, keys are case-insensitive. Invariant: notes and findings never quote a field's value.
 */
import type { Finding, Note, Origin } from '../found.ts'
import { goScalar, type ScalarText } from '../go-scalar.ts'
import type { YamlItem, YamlMap, YamlNode, YamlScalar } from '../located-tree.ts'
import { formatYamlLocation, type YamlLocation } from '../yaml-file.ts'

export interface Entry extends YamlLocation {
  readonly fields: YamlMap
}

export type EntryProblem = Pick<Finding, 'code' | 'id' | 'text' | 'hint'> & { readonly severity?: Finding['severity'] }

export function originOf(entry: Entry): Origin {
  return {
    source: 'airflow-settings',
    where: formatYamlLocation(entry),
    place: { kind: 'file', file: entry.file.path },
  }
}

export function problem(entry: Entry, { severity = 'error', ...details }: EntryProblem): Finding {
  return { severity, where: formatYamlLocation(entry), ...details }
}

export function fieldOf({ entries }: YamlMap, name: string): YamlItem | undefined {
  const exact = entries.get(name)
  if (exact !== undefined) return exact
  const key = [...entries.keys()].find((one) => one.toLowerCase() === name)
  return key === undefined ? undefined : entries.get(key)
}

/**
 * Checks whether a node contains any value. The placeholder entries in the Astro CLI's template have keys but no
 * values.
 */
export function isFilled(node: YamlNode): boolean {
  switch (node.kind) {
    case 'scalar':
      return goScalar(node, 'v3').kind !== 'nothing' && node.text.trim() !== ''
    case 'list':
      return node.items.some((item) => isFilled(item.node))
    case 'map':
      return [...node.entries.values()].some((item) => isFilled(item.node))
  }
}

/**
 * Returns a field's string value, which is empty if the field is missing or null. Returns undefined if the field is a
 * list or mapping.
 */
export function fieldText({ fields }: Entry, name: string): ScalarText | undefined {
  const node = fieldOf(fields, name)?.node
  if (node === undefined) return { text: '', notes: [] }
  return node.kind === 'scalar' ? scalarText(node, name) : undefined
}

function scalarText(node: YamlScalar, name: string): ScalarText {
  const scalar = goScalar(node, 'v3')
  const written = node.text
  switch (scalar.kind) {
    case 'nothing':
      return { text: '', notes: [] }
    case 'boolean': {
      const text = `${name} is an unquoted boolean, which the Astro CLI converts to 1 or 0`
      return { text: scalar.value ? '1' : '0', notes: [{ kind: 'normalised', text }] }
    }
    case 'number':
      return scalar.isExact
        ? { text: scalar.text, notes: sameNumber(written, scalar.text, name) }
        : inexact(written, name)
    case 'time': {
      const text = `${name} is an unquoted date: the Astro CLI would reject the file, but Plenum imports the date as written`
      return { text: written, notes: [{ kind: 'dialect', text }] }
    }
    case 'text':
      return { text: written, notes: quoteNotes(written, name) }
  }
}

function sameNumber(written: string, text: string, name: string): Note[] {
  if (written === text) return []
  return [{ kind: 'normalised', text: `${name} is an unquoted number, which the Astro CLI reformats` }]
}

function inexact(written: string, name: string): ScalarText {
  const text = `${name} is an unquoted number: the Astro CLI would round it, but Plenum imports it as written`
  return { text: written, notes: [{ kind: 'dialect', text }] }
}

/**
 * Returns a note if the value contains a single quote. The Astro CLI mangles such values, because it passes them to a
 * shell in single quotes.
 */
function quoteNotes(text: string, name: string): Note[] {
  if (!text.includes("'")) return []
  return [
    {
      kind: 'dialect',
      text: `${name} contains a single quote: the Astro CLI mishandles such values, but Plenum imports this one as written`,
    },
  ]
}
