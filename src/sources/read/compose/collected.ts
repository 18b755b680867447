/**
 * Collects the variables of services, images and dev containers, and turns them into objects. What several of them take
 * from one place (an env file, a YAML anchor) becomes one object.
 *
 * Invariants: each place and value gives one object, however many use it. Where a name has several values all are kept,
 * and a finding says who has which. A value that is not known in full is not imported.
 */
import { environmentObject } from '../environment-object.ts'
import type { Finding, FoundEntry, Note, Origin } from '../found.ts'
import { placeOfLines } from '../text-files.ts'
import { emptyVariableFinding, NO_TRACE, passedThrough, type TraceOf, withTrace } from '../variable-trace.ts'
import { IS_UNSET, SET_IT } from './scope.ts'
import { type Setting, whereIs } from './setting.ts'

const AIRFLOW_SETTING = /^AIRFLOW__[^_].*?__/

interface Values {
  readonly kind: FoundEntry['kind']
  readonly id: string
  readonly where: string
  /** Who uses each value, by the value's text. It is kept in memory only. */
  readonly users: Map<string, Set<string>>
}

export class Collected {
  readonly found: FoundEntry[] = []
  readonly findings: Finding[] = []
  readonly #known = new Set<string>()
  readonly #settings = new Set<string>()
  readonly #values = new Map<string, Values>()

  /**
   * `user` says in whose environment the setting is, for people: a service, a build, a hook. `traceOf` is for a name
   * without a value.
   */
  add(user: string, setting: Setting, traceOf: TraceOf = () => NO_TRACE): void {
    const { name, written, spot } = setting
    const { file, line, lastLine } = spot
    const origin: Origin = {
      source: 'compose',
      where: whereIs(spot),
      place: placeOfLines(file, { line, lastLine, name }),
    }
    if (AIRFLOW_SETTING.test(name)) this.#settings.add(name)
    const problem = problemOf(setting)
    if (problem !== undefined) {
      if (!AIRFLOW_SETTING.test(name)) this.report({ ...problem, where: origin.where })
      return
    }
    if (written.kind === 'refused' || written.value === undefined) return
    const trace =
      written.kind === 'bare' ? passedThrough(traceOf(name), written.value.reveal()) : (written.trace ?? NO_TRACE)
    const empty = emptyVariableFinding(name, written.value, trace, origin.where)
    if (empty !== undefined) {
      this.report(empty)
      return
    }
    const object = environmentObject(name, written.value, origin, notesOf(setting))
    if (object.kind === 'found') this.take(user, withTrace(object.found, trace))
    else if (object.finding !== undefined) this.report(object.finding)
  }

  take(user: string, found: FoundEntry): void {
    const { kind, id, data, origin } = found
    const value = JSON.stringify(data.reveal())
    const values = this.#values.get(`${kind}:${id}`) ?? {
      kind,
      id,
      where: origin.where,
      users: new Map<string, Set<string>>(),
    }
    values.users.set(value, (values.users.get(value) ?? new Set()).add(user))
    this.#values.set(`${kind}:${id}`, values)
    if (this.#isNew(`${origin.where}\n${JSON.stringify(origin.place)}\n${kind}:${id}\n${value}`)) this.found.push(found)
  }

  /** Adds a finding. One that several services have is added once. */
  report(finding: Finding): void {
    if (this.#isNew(JSON.stringify(finding))) this.findings.push(finding)
  }

  reportDifferences(): void {
    for (const { kind, id, where, users } of this.#values.values()) {
      if (users.size < 2) continue
      const groups = [...users.values()].map((names) => [...names].join(', '))
      const text = `it has one value in ${groups.join(', another in ')}`
      const hint = kind === 'name' ? KEPT_APART : 'give each value an id of its own, or all of them one value'
      this.report({ severity: 'warning', code: 'import-compose-differs', where, id, text, hint })
    }
  }

  get facts(): readonly string[] {
    const { size } = this.#settings
    return size === 0 ? [] : [`${size} settings of Airflow itself, left out`]
  }

  #isNew(key: string): boolean {
    if (this.#known.has(key)) return false
    this.#known.add(key)
    return true
  }
}

/** The hint for a variable with different values in several services. It cannot be renamed: their images read it. */
const KEPT_APART = 'each service keeps reading its own value; a value that code reads from Vault needs its own name'

/** Why the setting is not imported; undefined when it is. */
function problemOf({ name: id, written }: Setting): Omit<Finding, 'where'> | undefined {
  if (written.kind === 'refused') {
    const { code, text, hint } = written
    return { severity: 'error', code, id, text, hint }
  }
  const code = 'import-compose-variable'
  if (written.kind === 'bare') {
    // A name that is set nowhere may be a piece of a value: `{ PASSWORD: first,rest }` has one behind the comma.
    const text = 'this is a name without a value, and the environment has no variable of that name'
    return written.value === undefined ? { severity: 'warning', code, id: undefined, text, hint: SET_IT } : undefined
  }
  const { unset: hint } = written
  if (hint === undefined) return undefined
  const text = `${IS_UNSET}; the value is not imported`
  // The value consists of the unset variable alone, so nothing is lost.
  const severity = written.value.reveal() === '' ? 'warning' : 'error'
  return { severity, code, id, text, hint }
}

function notesOf({ name, written, hides, whereOf }: Setting): Note[] {
  const notes: Note[] = []
  if (written.kind === 'text' && written.note !== undefined) notes.push({ kind: 'normalised', text: written.note })
  if (hides.length > 0) {
    const places = [...new Set(hides.map(whereIs))].join(', ')
    notes.push({ kind: 'dialect', text: `${places} sets it too; the last one wins` })
  }
  const used = written.kind === 'bare' ? [name] : written.kind === 'text' ? written.used : []
  for (const variable of used) {
    const where = whereOf(variable)
    const text =
      where === undefined
        ? `it holds what the environment of this command has for ${variable}`
        : `it holds ${variable} of ${where}`
    notes.push({ kind: 'dialect', text })
  }
  return notes
}
