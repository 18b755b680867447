/** `plenum adopt` and `plenum adopt --undo`. */
import { someOf } from '../model/step.ts'
import { adopt, type Adoption } from '../adopt.ts'
import type { Proposal } from '../project/proposal.ts'
import { undoAdoption } from '../undo/undo.ts'
import type { Observer } from '../../../core/runtime/observer.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { hostToAdopt } from '../host/recognise.ts'
import { adoptHostCommand, answerJoin } from './host.ts'
import { askAboutWrites, howToAllowWrites } from './offer-writes.ts'
import { oldCopiesCommand } from './old-copies.ts'
import { ask, showProposal } from './prompts.ts'
import { showReaders, showSummary, showVerdict, showServices } from './output.ts'
import { showSecrets, showUnmovable, showNames } from './secrets-output.ts'
import { plural } from '../../../base/text/plural.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { showingPlans } from '../../../terminal/plan-output.ts'
import { askYesNo } from '../../../terminal/question.ts'
import { type Screen, withMessage } from '../../../terminal/screen.ts'
import type { AdoptFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function adoptCommand(given: string | undefined, options: AdoptFlags, screen: Screen): Promise<number> {
  const path = given ?? options.hub ?? '.'
  if (options.undo === true) return undo(path, options, screen)
  if (options.answerJoin === true) return answerJoin(path, options, screen)
  const host = await interruptible((signal) => hostToAdopt(path, { ...options, signal }))
  if (host !== undefined)
    return 'isConnected' in host
      ? oldCopiesCommand(host.project, options, screen)
      : adoptHostCommand(host, options, screen)
  const { yes = false, all = false, dryRun = false } = options
  const may = async (question: string): Promise<boolean> =>
    yes || (screen.interactive && (await askYesNo(question, false, screen.io)))
  let hidden: Proposal | undefined
  let isShown = false
  let isUnasked = false
  const adoption = await interruptible((signal) =>
    adopt(path, {
      ...options,
      signal,
      observer: all || dryRun ? showingPlans(screen, all) : withoutPlans(screen),
      show(proposal) {
        hidden = all || dryRun ? undefined : proposal
        if (hidden === undefined) showProposal(proposal, screen, true)
        else showSummary(proposal, screen)
        const { oldRows = [] } = proposal
        if (oldRows.length > 0) screen.print(visible(`Rows to delete from Airflow's database: ${oldRows.join(', ')}`))
        if (proposal.files.length > 0) showServices(proposal, screen)
        showReaders(proposal, screen)
        if (!dryRun) showUnmovable(proposal, screen)
        isShown = true
      },
      async offerWrites() {
        const answer = await askAboutWrites(options, screen)
        isUnasked = answer === undefined
        return answer === true
      },
      mayRun: (setting) => may(`Run the command in ${visible(setting)} to read Airflow's database?`),
      async approve() {
        if (hidden !== undefined && !yes && (await may('Show the diff first?'))) showProposal(hidden, screen, true)
        return ask('Apply these changes to Vault and the files?', yes, screen)
      },
    }),
  )
  screen.document({ ...adoption, findings: adoption.findings.map(withMessage), left: adoption.left.map(withMessage) })
  const { status, adopted } = adoption
  if (status === 'declined') {
    screen.say('Nothing was changed.')
    return 1
  }
  if (adoption.setupScript !== undefined) screen.print(adoption.setupScript)
  if (!isShown) showServices(adoption, screen)
  screen.say(`\n${results(adoption).join('\n')}`)
  if (isUnasked && status === 'done') screen.say(howToAllowWrites(options.environment))
  showVerdict(adoption, screen, all)
  showSecrets(adoption, screen, all || dryRun)
  if (adopted || status !== 'unchanged') showNames(adoption, screen)
  return status === 'planned' ? 3 : adopted ? 0 : 1
}

function withoutPlans(screen: Screen): Observer {
  return { person: screen.person, tell: (event) => (event.kind === 'planned' ? undefined : screen.tell(event)) }
}

function results({ status, adopted, files, vault, compared, proof, pods }: Adoption): string[] {
  const { lookups, services, asked, unasked } = compared
  const lines = [
    status === 'done'
      ? files.length === 0
        ? `${vault.length > 0 ? 'Updated Vault. ' : ''}No files were changed.`
        : `Changed ${plural(files.length, 'file', 'files')}. Run ${plenum('adopt --undo')} to revert.`
      : status === 'planned' || !adopted
        ? 'Nothing was changed.'
        : 'Nothing to change.',
  ]
  if (pods !== undefined) lines.push(visible(`Airflow reads from Vault in ${someOf(pods)}.`))
  else if (asked.length > 0)
    lines.push(
      visible(
        `Asked Airflow in ${someOf(asked)} before and after adoption: it gets the same values for everything that left the files.`,
      ),
    )
  else if (services.length > 0 && lookups > 0)
    lines.push(
      visible(
        `Compared ${plural(lookups, 'lookup', 'lookups')} in ${someOf(services)} before and after adoption: all results are the same (from the project's files, not checked in Airflow).`,
      ),
    )
  if (unasked !== undefined)
    lines.push(visible(`Airflow was not asked whether it can log in and gets its values: ${unasked}.`))
  if (proof === undefined) return lines
  const { dags, findings } = proof
  const loaded =
    dags === undefined ? 'The DAGs were not loaded.' : `Airflow loads ${plural(dags.loaded, 'DAG', 'DAGs')}.`
  const hasFindings = findings.some(({ severity }) => severity !== 'note')
  return [...lines, loaded + (hasFindings ? ' Run `plenum doctor` to see the remaining findings.' : '')]
}

async function undo(
  path: string,
  { environment, processEnv, consent, commandName, kubeContext, dryRun, yes }: AdoptFlags,
  screen: Screen,
): Promise<number> {
  const approve = async (files: readonly string[], rows: readonly string[]): Promise<boolean> => {
    for (const file of files) screen.print(visible(file))
    if (rows.length > 0) screen.print(visible(`Airflow's database: ${someOf(rows)} (with the current values in Vault)`))
    return (
      dryRun !== true &&
      ask(
        files.length === 0 ? 'Restore only these rows?' : 'Restore these files to their state before adoption?',
        yes,
        screen,
      )
    )
  }
  const undone = await interruptible((signal) =>
    undoAdoption(path, {
      environment,
      processEnv,
      consent,
      commandName,
      kubeContext,
      dryRun,
      approve,
      observer: screen,
      signal,
    }),
  )
  screen.document({ ...undone, left: undone.left.map(withMessage) })
  if (!undone.isApproved) {
    screen.say('nothing was changed')
    return dryRun === true ? 3 : 1
  }
  for (const { where, text } of undone.left) screen.sayAlways(visible(`x ${where}: ${text}`))
  const next = undone.needsUpgrade
    ? 'Upgrade the release now, with the values that it had before'
    : `If Airflow runs in containers, recreate them now\nbefore teammates pull this, they need ${plenum('export dotenv')} and ${plenum('down')}`
  screen.say(
    undone.left.length === 0
      ? `restored the files; the values remain in Vault. ${next}`
      : `revert your edits at the locations above, then run ${plenum('adopt --undo')} again`,
  )
  return undone.left.length === 0 ? 0 : 1
}
