/** Prints the summaries of `plenum adopt`: the planned changes, and the final list of notes and remaining steps. */
import { someOf, type Step } from '../model/step.ts'
import type { Adoption } from '../adopt.ts'
import type { Proposal } from '../project/proposal.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import { append, groupBy } from '../../../base/collections/groups.ts'
import { kindOfSecret } from './secrets-output.ts'
import { capped, visibleLines } from './lines.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const MAX_NOTE_LINES = 8

/** The notes that every later run repeats, so a long summary only names their topics. */
const LASTING: ReadonlyMap<Step['kind'], string> = new Map([
  ['undefined', 'entries without a value'],
  ['defect', 'problems from before the adoption'],
  ['tests', 'tests'],
])

export function showSummary({ files, vault, remarks, findings }: Proposal, screen: Screen): void {
  for (const { code, where, id, text, hint } of findings)
    if (code === 'import-conn-type') screen.warn(visible(`${where}: ${id}: ${text}`), hint, code)
  const lines = (['connection', 'variable', 'secret'] as const).flatMap((kind) => {
    const ids = [...new Set(vault)].flatMap((address) =>
      address.startsWith(`${kind}:`) ? address.slice(kind.length + 1) : [],
    )
    return ids.length === 0 ? [] : `  + ${plural(ids.length, kind, `${kind}s`)}: ${someOf(ids)}`
  })
  if (vault.some((address) => /^(?:role|policy):/.test(address))) lines.push('  + roles and policies')
  if (lines.length > 0) screen.print(visibleLines(['Vault:', ...lines]))
  const rows = files.map(({ path, diff }) => {
    const count = (sign: string): number =>
      diff
        .split('\n')
        .slice(2)
        .filter((line) => line.startsWith(sign)).length
    return [path, `+${count('+')} -${count('-')}`]
  })
  if (files.length + vault.length === 0) {
    for (const { where, text } of remarks)
      if (['trust', 'database'].includes(where)) screen.say(visible(`! ${where}: ${text}`))
    return
  }
  if (files.length > 0)
    screen.print(
      visibleLines(['Files (--dry-run shows the diff):', ...capped(table(rows), false).map((line) => `  ${line}`)]),
    )
  const places = new Map<string, string[]>()
  for (const { where, text, isDetail } of remarks)
    if (isDetail !== true && where !== 'wiring') append(places, text, where)
  const messages = [...places].map(([text, where]) => `${someOf(where)}: ${text}`)
  for (const line of capped(messages, false, 8)) screen.say(visible(`! ${line}`))
  const details = new Set(remarks.flatMap(({ where, isDetail }) => (isDetail === true ? where : []))).size
  if (details > 0)
    screen.say(
      `! Not changed: ${plural(details, 'setting or lookup', 'settings and lookups')} (use --dry-run to see why)`,
    )
}

export function showVerdict(adoption: Adoption, screen: Screen, all: boolean): void {
  const { adopted, left, notes, next, status } = adoption
  const { good, bad, bold } = screen.stderrPaint
  const list = (steps: readonly Step[], mark: (index: number) => string): string =>
    visibleLines(
      steps.flatMap(({ text, commands }, index) => [
        `  ${mark(index)} ${text.replace(/\.$/, '')}${commands.length > 0 ? ':' : '.'}`,
        ...capped(commands, all).map((command) => `       ${command}`),
      ]),
    )
  const start = `To start Airflow${adopted ? '' : ' after those steps'}, run these commands in the project's folder:\n${visibleLines(next.map((line) => `  ${line}`))}`
  if (adopted) screen.say(`\n${bold(headline(adoption, good))}`)
  const fits =
    all || status === 'planned' || notes.flatMap(({ text, commands }) => [text, ...commands]).length <= MAX_NOTE_LINES
  const shown = notes.filter(({ kind }) => fits || !LASTING.has(kind))
  const topics = new Set(notes.flatMap(({ kind }) => (fits ? [] : (LASTING.get(kind) ?? []))))
  if (topics.size > 0)
    shown.push({
      kind: 'skipped',
      text: `${plenum('adopt --dry-run --all')} has notes on ${[...topics].join(', ')}`,
      commands: [],
    })
  if (shown.length > 0) screen.say(`${adopted ? '' : '\nNotes:\n'}${list(shown, () => '-')}`)
  if (!adopted) {
    const predicted = adoption.wouldStop ? 'nothing would change before these steps' : 'these steps would remain'
    const title = status === 'planned' ? `Without --dry-run, ${predicted}:` : bad('Not adopted:')
    screen.sayAlways(`\n${bold(title)}\n${list(left, (index) => `${index + 1}.`)}`)
  }
  // Last, because a remaining step may save something that a new container would lose.
  if (next.length > 0 && !left.some(({ kind }) => kind === 'wiring' || kind === 'proof')) screen.say(`\n${start}`)
}

function headline({ status, unmovable }: Adoption, good: (text: string) => string): string {
  const [done, verb] =
    status === 'planned' ? ['Without --dry-run, the project would be adopted', 'would leave'] : ['Adopted', 'left']
  if (unmovable !== undefined) return `${done}, but no ${kindOfSecret(unmovable)} ${verb} your files.`
  return status === 'planned' ? `${done}.` : good(`${done}.`)
}

export function showServices({ services }: Proposal, screen: Screen): void {
  if (services === undefined) return
  const { airflow, others } = services
  const lines = [
    `Airflow's services: ${airflow.join(', ')}`,
    ...(others.length > 0 ? [`Other services: ${others.join(', ')}`] : []),
    "If that is wrong, pass --airflow-service NAME for each of Airflow's.",
  ]
  screen.say(visibleLines(lines))
}

/** Comes before the question, so that the user can still keep a secret in place. */
export function showReaders({ readers = [] }: Proposal, screen: Screen): void {
  if (readers.length === 0) return
  const isLong = readers.length > MAX_NOTE_LINES
  const byCommand = groupBy(readers, ({ path, command = '(no command gives it the values)' }) =>
    isLong ? command.replace(path, 'FILE') : command,
  )
  const lines = isLong
    ? [...byCommand].map(([command, group]) => `  ${command}: ${group.map(({ path }) => path).join(', ')}`)
    : table([...byCommand].flatMap(([command, group]) => group.map(({ path }) => ['', path, command])))
  const heading = 'These name a secret that moves, or load its env file. If you run one outside the containers, use:'
  screen.say(visibleLines([heading, ...lines, 'To keep a secret where it is, pass --except NAME.']))
}
