/**
 * Collects the environment variables of services, images and dev containers, and turns them into entries to import.
 *
 * Invariants: services can share a definition through an env file or a YAML anchor. If they get the same value from it,
 * the definition yields only one entry. If a name has several values, all are returned, and a finding lists the
 * services that use each value. A value that is only partly known is not imported.
 */
import { environmentEntry } from '../environment-object.ts'
import type { Finding, FoundEntry, Note, Origin } from '../found.ts'
import { placeOfLines } from '../text-files.ts'
import { emptyVariableFinding, NO_TRACE, passedThrough, type TraceOf, withTrace } from '../variable-trace.ts'
import { IS_UNSET, SET_VARIABLE_HINT } from './scope.ts'
import { type Setting, whereIs } from './setting.ts'
import { plural } from '../../../base/text/plural.ts'

const AIRFLOW_SETTING = /^AIRFLOW__[^_].*?__/

interface Values {
  readonly kind: FoundEntry['kind']
  readonly id: string
  readonly where: string
  /** Maps each plaintext value to the services, builds and hooks that use it. This map exists only in memory. */
  readonly users: Map<string, Set<string>>
}

export class ComposeCollector {
  readonly found: FoundEntry[] = []
  readonly findings: Finding[] = []
  readonly #known = new Set<string>()
  readonly #settings = new Set<string>()
  readonly #values = new Map<string, Values>()

  /**
   * Adds an environment variable to the import, or reports why it cannot be imported. `user` names the service, build
   * or hook that sets the variable. For a variable listed by name only, `traceOf` finds where the value is defined.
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
    const object = environmentEntry(name, written.value, origin, notesOf(setting))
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

  /** Adds a finding, unless an identical one was already added for another service. */
  report(finding: Finding): void {
    if (this.#isNew(JSON.stringify(finding))) this.findings.push(finding)
  }

  reportDifferences(): void {
    for (const { kind, id, where, users } of this.#values.values()) {
      if (users.size < 2) continue
      const groups = [...users.values()].map((names) => [...names].join(', '))
      const text = `the value differs between services: one value in ${groups.join(', another in ')}`
      const hint =
        kind === 'name' ? DIFFERENT_VALUES_HINT : 'use a separate id for each value, or use the same value everywhere'
      this.report({ severity: 'warning', code: 'import-compose-differs', where, id, text, hint })
    }
  }

  get facts(): readonly string[] {
    const { size } = this.#settings
    return size === 0 ? [] : [`${plural(size, 'Airflow setting')} skipped`]
  }

  #isNew(key: string): boolean {
    if (this.#known.has(key)) return false
    this.#known.add(key)
    return true
  }
}

/**
 * The hint for a variable that has different values in different services. Only the value in Vault needs a unique name.
 * The variable in the container must keep the name that the service's image expects.
 */
const DIFFERENT_VALUES_HINT =
  'each service keeps using its own value; to read one of the values from Vault, give it a unique name'

/** Returns the problem that prevents the setting from being imported, or undefined if there is none. */
function problemOf({ name: id, written }: Setting): Omit<Finding, 'where'> | undefined {
  if (written.kind === 'refused') {
    const { code, text, hint } = written
    return { severity: 'error', code, id, text, hint }
  }
  const code = 'import-compose-variable'
  if (written.kind === 'bare') {
    // Leave the variable's name out of the message, because it may be part of a secret. For example, YAML splits `{
    // PASSWORD: first,rest }` at the comma and treats `rest` as a name without a value.
    const text = 'a variable is listed without a value and is not set in the environment'
    return written.value === undefined
      ? { severity: 'warning', code, id: undefined, text, hint: SET_VARIABLE_HINT }
      : undefined
  }
  const { unset: hint } = written
  if (hint === undefined) return undefined
  const text = `${IS_UNSET}; the value is not imported`
  // A value such as `${UNSET}` expands to an empty string. Skipping it loses no data, so a warning is enough.
  const severity = written.value.reveal() === '' ? 'warning' : 'error'
  return { severity, code, id, text, hint }
}

function notesOf({ name, written, hides, whereOf }: Setting): Note[] {
  const notes: Note[] = []
  if (written.kind === 'text' && written.note !== undefined) notes.push({ kind: 'normalised', text: written.note })
  if (hides.length > 0) {
    const places = [...new Set(hides.map(whereIs))].join(', ')
    notes.push({ kind: 'dialect', text: `also set at ${places}; the last definition wins` })
  }
  const used = written.kind === 'bare' ? [name] : written.kind === 'text' ? written.used : []
  for (const variable of used) {
    const where = whereOf(variable)
    const text =
      where === undefined
        ? `the value uses the variable ${variable} from the current environment`
        : `the value uses the variable ${variable} from ${where}`
    notes.push({ kind: 'dialect', text })
  }
  return notes
}
