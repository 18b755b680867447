/**
 * Edits DAG code so that secrets are read through Airflow, inside tasks. `survey` determines where each call such as
 * `Variable.get(…)` can move. `entries` decides which Vault entries the values become. `rewrite` produces the new code.
 * No file is read, written or executed.
 */
import type { CodeFile, Use } from '../facts.ts'
import { pythonParser } from '../parser.ts'
import { readDagCode } from '../read.ts'
import { type Candidate, entriesFor, belongsInVault, type Value } from './entries.ts'
import { projectOf } from './project.ts'
import { type Reason, REASONS } from './reasons.ts'
import { type Edit, spliced, splicesOf } from './rewrite.ts'
import { mayReferTo, type Outcome, type StandaloneEdit, survey } from './survey.ts'
import type { CodeEdits, EditOptions, NeededEntry, ReadLocation } from './contract.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export type { CodeEdits, EditOptions, NeededEntry, ValueSource } from './contract.ts'

/** Matches environment variables that libraries and other programs read implicitly. */
export const READ_BY_OTHERS: RegExp =
  /^(?:_?AIRFLOW_(?!VAR_[A-Z])|(?:AWS|AZURE|ARM|VAULT|BAO|DBT|MLFLOW|DATABRICKS|KAGGLE|WANDB|HF|GH|OPENAI|ANTHROPIC)_|PG[A-Z]|MYSQL_PWD$|GITHUB_TOKEN$|SENTRY_DSN$)/

/**
 * Returns the edits for a project. Only Python files are edited, but `files` must be the whole project: a test, shell
 * script or dbt file that uses the same value can rule out an edit.
 */
export async function editDagCode(files: readonly CodeFile[], options: EditOptions): Promise<CodeEdits> {
  const parse = await pythonParser()
  const dags = await readDagCode(files, { mounts: options.mounts })
  const uses = dags.uses.filter(({ isInScript }) => isInScript !== true)
  const project = projectOf(files, dags, parse)
  const outcomes = survey(project, uses, options)
  for (;;) {
    const { edits, left, needs } = decide(outcomes, files, uses, options)
    const byFile = groupBy(edits, ([use]) => use.file)
    const edited = project.python.flatMap((file) => {
      const own = byFile.get(file.path)?.map(([, edit]) => edit)
      if (own === undefined) return []
      const moves = project.open(file, (module) =>
        splicesOf(
          module,
          own.filter((edit) => 'read' in edit),
          options.airflow,
        ),
      )
      const ready = own.flatMap((edit) => ('splices' in edit ? edit.splices : []))
      return [{ path: file.path, text: spliced(file.text, [...moves, ...ready]) }]
    })
    const broken = edited.filter(({ text }) => parse(text, (root) => root.hasError))
    // Reject all edits to a file if they cause a syntax error. Edits in other files may depend on the rejected edits,
    // so plan the whole project again without them.
    for (const [use] of broken.flatMap(({ path }) => byFile.get(path) ?? [])) outcomes.set(use, 'broken')
    if (broken.length > 0) continue
    return {
      files: edited,
      made: [...edits].map(([use, edit]) => ({
        ...placeOf(use),
        what: 'what' in edit ? edit.what : describeEdit(edit),
      })),
      left: [...left].map(([use, reason]) => ({ ...placeOf(use), why: REASONS[reason] })),
      needs,
    }
  }
}

const placeOf = ({ file, line, id }: Use): ReadLocation => ({
  path: file,
  line,
  name: id.includes('*') ? undefined : id,
})
const isCandidate = (outcome: Outcome): outcome is Candidate => typeof outcome !== 'string' && 'read' in outcome

function decide(
  outcomes: ReadonlyMap<Use, Outcome>,
  files: readonly CodeFile[],
  uses: readonly Use[],
  options: EditOptions,
): { edits: Map<Use, Edit | StandaloneEdit>; left: Map<Use, Reason>; needs: NeededEntry[] } {
  const values = groupBy([...outcomes.values()].filter(isCandidate), ({ read }) => `${read.kind} ${read.name}`)
  const blockers = new Map([...values].map(([key, value]) => [key, reasonNotMovable(value, files, uses, options)]))
  // If the code already requests an id, that id may exist in a database that Plenum did not read. A new Vault entry
  // with the same id would shadow the database's entry.
  const asked = (kind: Use['kind']): string[] => uses.filter((use) => use.kind === kind).map(({ id }) => id)
  // `Variable.get("x")` and AIRFLOW_VAR_X refer to the same value, but a plain environment variable X is a different
  // one.
  const isOtherValue = (id: string): boolean =>
    [id, id.toUpperCase()].some((name) => values.has(`environment ${name}`)) ||
    !values.has(`environment AIRFLOW_VAR_${id.toUpperCase()}`)
  const { needs, targets } = entriesFor(
    [...values].filter(([key]) => blockers.get(key) === undefined).map(([, value]) => value),
    {
      connections: new Set([...(options.taken?.connections ?? []), ...asked('connection')]),
      variables: new Set([...(options.taken?.variables ?? []), ...asked('variable').filter(isOtherValue)]),
    },
  )
  const edits = new Map<Use, Edit | StandaloneEdit>()
  const left = new Map<Use, Reason>()
  for (const [use, outcome] of outcomes) {
    const isFault = use.kind === 'environment' ? belongsInVault(use.id) : use.atParseTime
    if (typeof outcome === 'string') {
      if (isFault) left.set(use, outcome)
    } else if (!isCandidate(outcome)) edits.set(use, outcome)
    else if (targets.has(outcome) || (isFault && use.kind !== 'environment'))
      edits.set(use, { ...outcome, target: targets.get(outcome) })
    else if (isFault) left.set(use, blockers.get(`${use.kind} ${use.id}`) ?? 'taken')
  }
  return { edits, left, needs }
}

/** Returns the reason why a value cannot be moved, or undefined if it can. */
function reasonNotMovable(
  value: Value,
  files: readonly CodeFile[],
  uses: readonly Use[],
  options: EditOptions,
): Reason | undefined {
  const [
    {
      read: { kind, name },
    },
  ] = value
  if (kind === 'connection' || !/^\w+$/.test(name)) return 'form'
  if (kind === 'environment' && READ_BY_OTHERS.test(name)) return 'child'
  if (!(kind === 'environment' ? options.environment : options.variables)?.has(name)) return 'value'
  if (uses.filter((use) => use.id !== '*' && mayReferTo(use, { kind, id: name })).length > value.length)
    return 'elsewhere'
  if (files.some(({ isExcerpt, text }) => isExcerpt && text.split(/\W/).includes(name))) return 'elsewhere'
  if (kind === 'variable') return undefined
  const mentioning = (options.readers ?? files).filter(({ text }) => text.includes(name))
  const inShell = new RegExp(`\\$\\{*${name}\\b`)
  const inDbt = new RegExp(`env_var\\(\\s*["']${name}\\b`)
  const runsShell = ({ path, text }: CodeFile): boolean =>
    /\.(?:py|sh|bash)$/.test(path) || text.includes('bash_command')
  if (mentioning.some((file) => inDbt.test(file.text) || (runsShell(file) && inShell.test(file.text)))) return 'child'
  const quoted = new RegExp(`["']${name}["']`, 'g')
  const spelled = mentioning.flatMap(({ path, text }) => (path.endsWith('.py') ? (text.match(quoted) ?? []) : []))
  return spelled.length > value.length ? 'elsewhere' : undefined
}

function describeEdit({ read, target, tasks, templates }: Edit): string {
  if (target?.field) return `${read.name} is now read from the ${target.field} field of the connection ${target.id}.`
  if (target) return `${read.name} is now read from the variable ${target.id}.`
  if (tasks.length + templates.length === 0) return `Removed an unused read of the connection ${read.name}.`
  return `The ${read.kind} ${read.name} is now read when the task runs.`
}
