/** The steps and notes from the checks that follow the edits. Pure. */
import { type Item, rerunAdopt, someOf } from '../model/step.ts'
import type { Planned } from '../plan/plan.ts'
import type { AdoptionVerification } from '../trial/verify.ts'
import { keepsOwnLogin } from '../../../hub/index.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

const REVERTED = 'The edits were reverted, because'

const unwired = () => [rerunAdopt('--skip wiring'), commandLine('up')]

export function* verificationItems(
  proof: AdoptionVerification | undefined,
  { hub: { environment }, survey, isFirst, refusal }: Planned,
): Generator<Item> {
  if (proof === undefined) return
  // For a chart, the next steps already end with `plenum verify --kubectl`, so it is not suggested again.
  const isChart = survey.release !== undefined
  const { isVerified, lacksValuesOnly, untriedRoles, dags, lostDags } = proof
  if (untriedRoles !== undefined && refusal === undefined && !keepsOwnLogin(survey.early.target))
    yield [
      'notes',
      'proof',
      `The entries are in Vault, but Airflow's login was not tested, because this machine has no token for ${someOf(untriedRoles)}. ${isChart ? `${plenum('verify --kubectl')} tests it` : "Test the login once Airflow's service accounts exist"}`,
      ...(isChart ? [] : [commandLine('verify --kubectl', environment)]),
    ]
  const retry = isChart ? commandLine('verify --kubectl', environment) : commandLine('up')
  if (!isVerified && !lacksValuesOnly)
    yield isFirst
      ? [
          'left',
          'proof',
          `${REVERTED} Airflow's role could not read some entries. To see which ones, run`,
          ...unwired(),
        ]
      : ['left', 'proof', "Airflow's role cannot read some entries. To see which ones, run", retry]
  if (lostDags.length > 0 && isFirst)
    yield [
      'left',
      'proof',
      `${REVERTED} these DAGs no longer loaded: ${someOf(lostDags)}. To keep a value that they need in its file, run`,
      rerunAdopt('--except NAME'),
    ]
  else if (lostDags.length > 0)
    yield [
      'left',
      'proof',
      `These DAGs no longer load: ${someOf(lostDags)}. Undo the adoption, then adopt again without moving values`,
      commandLine('adopt --undo'),
      commandLine('adopt --skip secrets'),
    ]
  else if (dags?.loaded === 0)
    yield [
      // None loaded before the edits either.
      isFirst ? 'notes' : 'left',
      'proof',
      `Airflow did not load any DAGs${dags.broken.length > 0 ? `; ${someOf(dags.broken)} cannot be imported` : ''}. Specify a Python that has the project's packages installed`,
      rerunAdopt('--airflow PYTHON'),
    ]
  else if (dags !== undefined && dags.broken.length > 0)
    yield [
      'notes',
      'defect',
      `These files already failed to import before this run: ${someOf(dags.broken)}`,
      'airflow dags list-import-errors',
    ]
}
