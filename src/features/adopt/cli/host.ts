/** `plenum adopt -e ENV` on a host whose Airflow is not connected yet, and its part of `credentials join --compose`. */
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { nameOf } from '../../../core/switch-over/compare.ts'
import { answerText, parseQuestion } from '../../../core/switch-over/exchange.ts'
import { listOf } from '../../../core/switch-over/require-same.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { readValueFile } from '../../../terminal/input.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { withPassingLogin } from '../../login/cli/index.ts'
import { adoptHost, type HostAdoption, type HostChanges } from '../host/adopt-host.ts'
import { todayOfClone } from '../host/compare-clone.ts'
import type { Unconnected } from '../host/recognise.ts'
import { someOf } from '../model/step.ts'
import { askAboutWrites, howToAllowWrites } from './offer-writes.ts'
import { showNeededLines } from './old-copies.ts'
import type { AdoptFlags } from './options.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function adoptHostCommand(clone: Unconnected, options: AdoptFlags, screen: Screen): Promise<number> {
  const { environment, overwrite = false, yes = false, dryRun = false } = options
  if (options.removeRows === true)
    throw usageError(
      `this Airflow does not read ${environment} yet, so it still needs its rows`,
      'connect it first, and restart it',
    )
  const approve = async (changes: HostChanges) => {
    showChanges(changes, screen)
    const replaces = changes.replaced.length > 0 && (overwrite || !yes)
    if (!replaces && changes.added.length === 0) return 'additions'
    const action = `${replaces ? `replace ${plural(changes.replaced.length, 'value')} and ` : ''}store this host's values in ${environment}`
    if (!(await confirmOrFail(action, options, screen))) return 'none'
    return replaces ? 'all' : 'additions'
  }
  const adoption = await withPassingLogin({ ...options, hub: clone.project.folder }, screen, () =>
    interruptible((signal) => adoptHost(clone, { ...options, approve, observer: screen, signal })),
  )
  const { status, undeclared, left, added, replaced } = adoption
  const { changed, lost, gaps } = adoption.comparison
  const adopted = changed.length + lost.length === 0 && !gaps.some(({ isBlocking }) => isBlocking)
  screen.document({
    status,
    adopted: adopted && status !== 'declined',
    added: added.map(nameOf),
    replaced: replaced.map(nameOf),
    left: left.map(({ name, why }) => ({ name: nameOf(name), message: why })),
    inDatabase: adoption.rows.map(nameOf),
    differing: [...changed, ...lost].map(nameOf),
    missing: adoption.missing.map(nameOf),
    notCompared: gaps.map(({ message }) => message),
    undeclared,
  })
  if (status === 'declined') {
    screen.say('Nothing was changed.')
    return 1
  }
  if (dryRun) showChanges(adoption, screen)
  for (const { name, why } of left) screen.warn(`${nameOf(name)} was not copied: ${why}`)
  if (adoption.rows.length > 0)
    screen.say(visible(`These stay in Airflow's database, and keep working: ${someOf(adoption.rows.map(nameOf))}`))
  if (undeclared.length > 0)
    screen.say(
      visible(
        `Only ${environment} has ${someOf(undeclared)}. On your own machine, run ${plenum('declare', environment)} and commit.`,
      ),
    )
  if (status === 'planned') return 3
  const folder = clone.project.hasContainers ? ` --compose ${shellQuote(clone.project.folder)}` : ''
  showOutcome({ ...adoption, join: `plenum credentials join --yes${folder}` }, adopted, options, screen)
  if (adopted && adoption.mayWrite) await offerWrites(clone, options, screen)
  return adopted ? 0 : 1
}

/** Adopt changes no file on a host, so the setting is one more line for the user to commit. */
async function offerWrites({ project }: Unconnected, options: AdoptFlags, screen: Screen): Promise<void> {
  const answer = await askAboutWrites(options, screen)
  if (answer === undefined) screen.say(howToAllowWrites(options.environment))
  if (answer !== true) return
  screen.say('On your own machine, add this to plenum.yaml, and apply it before you invite this host:')
  screen.print(`environments:\n  ${options.environment}:\n    airflow_writes: all`)
  if (!project.hasContainers)
    screen.say('Run the API server as a Unix user of its own, and pass --api-user to `credentials join`.')
}

function showChanges({ added, replaced }: HostChanges, screen: Screen): void {
  if (added.length > 0) screen.say(`Vault lacks: ${listOf(added)}`)
  if (replaced.length > 0) screen.say(`Vault has other values for: ${listOf(replaced)}`)
}

function showOutcome(
  {
    added,
    replaced,
    left,
    places,
    missing,
    envLines,
    comparison,
    invite,
    join,
  }: HostAdoption & { readonly join: string },
  adopted: boolean,
  { environment, overwrite }: AdoptFlags,
  screen: Screen,
): void {
  const count = added.length + replaced.length
  const from = places.length === 0 ? 'No values were found on this host.' : `Read ${places.join('; ')}.`
  screen.say(
    `\n${from} ${count === 0 ? 'Nothing was' : plural(count, 'value was', 'values were')} copied to ${environment}, and no file was changed.`,
  )
  const differing = [...comparison.changed, ...comparison.lost]
  if (adopted) {
    screen.say(
      `Vault gives the same for ${plural(comparison.same, 'value')}, and connecting Airflow changes none of those that were read.`,
    )
    showNeededLines(envLines, screen)
    if (missing.length > 0) screen.say(`plenum.yaml also declares ${listOf(missing)}, which this host does not have.`)
    screen.say(
      `Next: ${missing.length > 0 ? `promote or set those, or leave them out of ${environment}, then ` : ''}on your own machine, run ${plenum('apply', environment)}, and pipe \`${invite}\` to \`${join}\` as root here (docs/operate/switch-over.md).`,
    )
  } else if (differing.length === 0) screen.sayAlways('Not adopted: Airflow could not be asked for all of its values.')
  else {
    const isOpen = overwrite !== true && differing.some((one) => !left.some(({ name }) => nameOf(name) === nameOf(one)))
    screen.sayAlways(`Not adopted: connecting Airflow would still change ${listOf(differing)}.`)
    if (isOpen) screen.sayAlways("To replace Vault's values, pass --overwrite.")
  }
}

/** Reads a question from standard input, and prints digests. */
export async function answerJoin(path: string, options: AdoptFlags, screen: Screen): Promise<number> {
  const today = await interruptible(async (signal) => {
    const question = parseQuestion(await readValueFile('-', screen.io, signal))
    if (question === undefined) throw usageError('--answer-join is only for `plenum credentials join`')
    return todayOfClone(path, question, { ...options, observer: silent, signal })
  })
  screen.print(answerText(today))
  return 0
}
