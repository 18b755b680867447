/** The short forms of an adoption: what it will change, and the list with which it ends. */
import { someOf, type Step } from '../model/step.ts'
import type { Adoption, Proposal } from '../adopt.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import { append } from '../../../base/collections/groups.ts'

/** How many files, remarks, or commands of one step are shown without `--all`. */
const MAX_LINES = 12

const COPIES = ' (copies of plain environment variables, which their programs keep reading from the files)'

const IN_WORK_TREE =
  'The only copy of the values is in .plenum, which `git clean -fdx` deletes. To move it, add `store: NAME` to plenum.yaml and run `plenum init` (docs/store.md). `plenum backup` saves a copy.'

function capped(lines: readonly string[], all: boolean, most = MAX_LINES): string[] {
  if (all || lines.length <= most + 1) return [...lines]
  return [...lines.slice(0, most), `… and ${lines.length - most} more (--all shows them)`]
}

export function showSummary({ files, vault, remarks }: Proposal, screen: Screen): void {
  const lines = (['connection', 'variable', 'secret'] as const).flatMap((kind) => {
    const ids = [...new Set(vault)].flatMap((address) =>
      address.startsWith(`${kind}:`) ? address.slice(kind.length + 1) : [],
    )
    return ids.length === 0
      ? []
      : `  + ${plural(ids.length, kind, `${kind}s`)}: ${someOf(ids)}${kind === 'secret' ? COPIES : ''}`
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
  if (files.length + vault.length === 0) return
  if (files.length > 0)
    screen.print(
      visibleLines(['Files (--dry-run shows the diff):', ...capped(table(rows), false).map((line) => `  ${line}`)]),
    )
  const places = new Map<string, string[]>()
  for (const { where, text, isDetail } of remarks)
    if (isDetail !== true && where !== 'wiring') append(places, text, where)
  const said = [...places].map(([text, where]) => `${someOf(where)}: ${text}`)
  for (const line of capped(said, false, 8)) screen.say(visible(`! ${line}`))
  const details = new Set(remarks.flatMap(({ where, isDetail }) => (isDetail === true ? where : []))).size
  if (details > 0)
    screen.say(`! Left as is: ${plural(details, 'setting or read', 'settings and reads')} (--dry-run says why)`)
}

export function showVerdict(adoption: Adoption, screen: Screen, all: boolean): void {
  const { adopted, left, notes, next, status } = adoption
  const { good, bad, bold } = screen.newsPaint
  const list = (steps: readonly Step[], mark: (index: number) => string): string =>
    visibleLines(
      steps.flatMap(({ text, commands }, index) => [
        `  ${mark(index)} ${text.replace(/\.$/, '')}${commands.length > 0 ? ':' : '.'}`,
        ...capped(commands, all).map((command) => `       ${screen.calls(`\`${command}\``).slice(1, -1)}`),
      ]),
    )
  const start = `To start Airflow, run in the project's folder:\n${visibleLines(next.map((line) => `  ${line}`))}`
  if (adopted)
    screen.say(
      `\n${bold(status === 'planned' ? 'Without --dry-run, the project would be adopted.' : good('Adopted.'))}`,
    )
  if (notes.length > 0) screen.say(`${adopted ? '' : '\nNotes:\n'}${list(notes, () => '-')}`)
  if (next.length > 0 && !left.some(({ kind }) => kind === 'wiring' || kind === 'proof')) screen.say(`\n${start}`)
  if (adopted && adoption.isStoreInWorkTree === true) screen.say(`\n${IN_WORK_TREE}`)
  if (adopted) return
  const title = status === 'planned' ? 'Without --dry-run, this would be left:' : bad('Not adopted:')
  screen.insist(`\n${bold(title)}\n${list(left, (index) => `${index + 1}.`)}`)
}

function visibleLines(lines: readonly string[]): string {
  return lines.map((line) => visible(line)).join('\n')
}
