/** `plenum adopt`, and its undoing. */
import { adopt, type AdoptOptions } from '../../operations/adopt/adopt.ts'
import type { AdoptionProof } from '../../operations/adopt/proof.ts'
import { undoAdoption } from '../../operations/adopt/undo.ts'
import { visible } from '../../sensitive/index.ts'
import { ask, showProposal } from '../adopt/asking.ts'
import { counted } from '../environments/words.ts'
import type { GlobalOptions } from '../globals.ts'
import { interruptible } from '../interrupt.ts'
import { showingPlans } from '../plan-words.ts'
import { confirmed } from '../question.ts'
import type { Screen } from '../screen.ts'

export interface AdoptCommandOptions
  extends GlobalOptions,
    Omit<AdoptOptions, 'show' | 'approve' | 'mayRun' | 'observer' | 'signal'> {
  readonly yes?: boolean
  readonly undo?: boolean
}

export async function adoptCommand(
  given: string | undefined,
  options: AdoptCommandOptions,
  screen: Screen,
): Promise<number> {
  const path = given ?? options.hub ?? '.'
  if (options.undo === true) return undo(path, options, screen)
  const adoption = await interruptible((signal) =>
    adopt(path, {
      ...options,
      signal,
      observer: showingPlans(screen, false),
      show: (proposal) => showProposal(proposal, screen, true),
      mayRun: async (setting) =>
        options.yes === true ||
        (screen.interactive && (await confirmed(`Run the command of ${visible(setting)} to read Airflow's database?`))),
      approve: () => ask('Write this to Vault, and change these files?', options.yes, screen),
    }),
  )
  screen.document(adoption)
  const { status, files, proof, next, findings } = adoption
  if (status === 'planned' || status === 'declined') {
    screen.say('nothing was changed')
    return status === 'planned' ? 3 : 1
  }
  screen.say(
    status === 'done'
      ? `\nchanged ${counted(files.length, 'file', 'files')}; \`plenum adopt --undo\` there puts them back`
      : 'nothing to change',
  )
  const isProved = proof === undefined || tellProof(proof, screen)
  if (next.length > 0)
    screen.say(`\nto start it, in the project's folder:\n${next.map((line) => `  ${line}`).join('\n')}`)
  return isProved && findings.every(({ severity }) => severity !== 'error') ? 0 : 1
}

function tellProof({ findings, lookups, isVerified, dags }: AdoptionProof, screen: Screen): boolean {
  if (isVerified) screen.say(`verified ${counted(lookups, 'look-up', 'look-ups')}`)
  else screen.insist('x not every look-up passes: `plenum up` says which')
  screen.say(
    dags === undefined
      ? 'the DAGs were not loaded: --airflow names a Python that has Airflow'
      : `Airflow loads ${counted(dags.loaded, 'DAG', 'DAGs')}`,
  )
  for (const file of dags?.broken ?? [])
    screen.insist(visible(`x ${file} does not import: \`airflow dags list-import-errors\` says why`))
  screen.say(findings.length === 0 ? 'doctor finds nothing' : 'doctor still finds:')
  for (const { where, text, code } of findings) screen.say(visible(`  ${where}: ${text}  [${code}]`))
  return isVerified && (dags?.broken.length ?? 0) === 0
}

async function undo(path: string, { environment, dryRun, yes }: AdoptCommandOptions, screen: Screen): Promise<number> {
  const approve = async (files: readonly string[]): Promise<boolean> => {
    for (const file of files) screen.print(visible(file))
    return dryRun !== true && ask('Put these files back as they were before adopt?', yes, screen)
  }
  const undone = await interruptible((signal) => undoAdoption(path, { environment, approve, observer: screen, signal }))
  screen.document(undone)
  if (!undone.isApproved) {
    screen.say('nothing was changed')
    return dryRun === true ? 3 : 1
  }
  for (const { where, text } of undone.left) screen.insist(visible(`x ${where}: ${text}`))
  screen.say(
    undone.left.length === 0
      ? 'the files are back; Vault keeps its values'
      : 'take back your edits of these places, and run it again',
  )
  return undone.left.length === 0 ? 0 : 1
}
