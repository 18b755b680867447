/**
 * Edits DAG code so that it reads secrets inside tasks, and from Airflow. `survey` finds where each read could go,
 * `entries` which entries of Vault the values become, and `rewrite` the new text. Nothing is read, written or run.
 */
import type { CodeFile, Use } from '../facts.ts'
import { pythonParser } from '../parser.ts'
import { isCodeFile, readDagCode } from '../read.ts'
import { type Candidate, entriesFor, isWantedInVault, type Value } from './entries.ts'
import { projectOf } from './project.ts'
import { type Reason, REASONS } from './reasons.ts'
import { type Edit, spliced, splicesOf } from './rewrite.ts'
import { mayMean, type Outcome, type Ready, survey } from './survey.ts'
import type { CodeEdits, EditOptions, NeededEntry, ReadPlace } from './contract.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export type { CodeEdits, EditOptions, NeededEntry, ValueSource } from './contract.ts'

/** Names that libraries and programs take from the environment by themselves. */
export const READ_BY_OTHERS: RegExp =
  /^(?:_?AIRFLOW_(?!VAR_[A-Z])|(?:AWS|AZURE|ARM|VAULT|BAO|DBT|MLFLOW|DATABRICKS|KAGGLE|WANDB|HF|GH|OPENAI|ANTHROPIC)_|PG[A-Z]|MYSQL_PWD$|GITHUB_TOKEN$|SENTRY_DSN$)/

/** `files` is the whole project. Python is edited; tests, shell scripts and dbt's files tell what must stay. */
export async function editDagCode(files: readonly CodeFile[], options: EditOptions): Promise<CodeEdits> {
  const parse = await pythonParser()
  const { uses: all, files: dagCode } = await readDagCode(files.filter(({ path }) => isCodeFile(path)))
  const uses = all.filter(({ isInScript }) => isInScript !== true)
  const project = projectOf(files, dagCode, parse)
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
    // Edits in other files may depend on those of a refused file, so all is decided again.
    for (const [use] of broken.flatMap(({ path }) => byFile.get(path) ?? [])) outcomes.set(use, 'broken')
    if (broken.length > 0) continue
    return {
      files: edited,
      made: [...edits].map(([use, edit]) => ({ ...placeOf(use), what: 'what' in edit ? edit.what : described(edit) })),
      left: [...left].map(([use, reason]) => ({ ...placeOf(use), why: REASONS[reason] })),
      needs,
    }
  }
}

const placeOf = ({ file, line, id }: Use): ReadPlace => ({ path: file, line, name: id.includes('*') ? undefined : id })
const isCandidate = (outcome: Outcome): outcome is Candidate => typeof outcome !== 'string' && 'read' in outcome

function decide(
  outcomes: ReadonlyMap<Use, Outcome>,
  files: readonly CodeFile[],
  uses: readonly Use[],
  options: EditOptions,
): { edits: Map<Use, Edit | Ready>; left: Map<Use, Reason>; needs: NeededEntry[] } {
  const values = groupBy([...outcomes.values()].filter(isCandidate), ({ read }) => `${read.kind} ${read.name}`)
  const bonds = new Map([...values].map(([key, value]) => [key, bondOf(value, files, uses, options)]))
  // An id that the code asks for may lie in a database that nobody has read, and Vault would hide it.
  const asked = (kind: Use['kind']): string[] => uses.filter((use) => use.kind === kind).map(({ id }) => id)
  // `Variable.get("x")` and AIRFLOW_VAR_X mean one value. The plain name X means another.
  const isOtherValue = (id: string): boolean =>
    [id, id.toUpperCase()].some((name) => values.has(`environment ${name}`)) ||
    !values.has(`environment AIRFLOW_VAR_${id.toUpperCase()}`)
  const { needs, targets } = entriesFor(
    [...values].filter(([key]) => bonds.get(key) === undefined).map(([, value]) => value),
    {
      connections: new Set([...(options.taken?.connections ?? []), ...asked('connection')]),
      variables: new Set([...(options.taken?.variables ?? []), ...asked('variable').filter(isOtherValue)]),
    },
  )
  const edits = new Map<Use, Edit | Ready>()
  const left = new Map<Use, Reason>()
  for (const [use, outcome] of outcomes) {
    const isFault = use.kind === 'environment' ? isWantedInVault(use.id) : use.atParseTime
    if (typeof outcome === 'string') {
      if (isFault) left.set(use, outcome)
    } else if (!isCandidate(outcome)) edits.set(use, outcome)
    else if (targets.has(outcome) || (isFault && use.kind !== 'environment'))
      edits.set(use, { ...outcome, target: targets.get(outcome) })
    else if (isFault) left.set(use, bonds.get(`${use.kind} ${use.id}`) ?? 'taken')
  }
  return { edits, left, needs }
}

/** What ties a value to the place where it lies. */
function bondOf(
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
  if (uses.filter((use) => use.id !== '*' && mayMean(use, { kind, id: name })).length > value.length) return 'elsewhere'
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

function described({ read, target, tasks, templates }: Edit): string {
  if (target?.field) return `${read.name} is read as ${target.field} of the connection ${target.id}.`
  if (target) return `${read.name} is read as the variable ${target.id}.`
  if (tasks.length + templates.length === 0) return `The unused read of the connection ${read.name} is deleted.`
  return `The ${read.kind} ${read.name} is read when the task runs.`
}
