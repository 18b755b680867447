/**
 * A chart is adopted in two steps. The first leaves the old values in place, so that a rollback works. `--remove-old` is
 * the second.
 */
import { executorOf, hiddenOptions } from '../../../core/kubernetes/chart.ts'
import { HUB_FILE } from '../../../core/runtime/open-hub.ts'
import { accessOf, admitsAccount, readersOf } from '../../../hub/index.ts'
import { caselessKey, readingCode } from '../../../sources/clean-up/index.ts'
import { variablesInValues } from '../chart/chart-steps.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { exceptFlags, type Item, type Rerun, rerunAdopt, someOf, type Step, stillNeeded } from '../model/step.ts'
import type { Planned, PlanOptions } from './plan.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

/** The checks of `--remove-old` that need no probe. `left` has the steps that remain of the adoption. */
export function requireRemovable(planned: Planned, left: readonly Step[]): void {
  const { release, live, hub, database } = planned.survey
  if (release === undefined) throw new Error('only a release has old values')
  if (hub.current === undefined || planned.before.some(({ readsHub }) => !readsHub))
    throw stillNeeded(
      'the values are not connected to Vault yet',
      `run ${plenum('adopt')} first, and upgrade the release`,
    )
  if (live === undefined)
    throw stillNeeded(
      `release ${release.name} was not found in namespace ${release.namespace}`,
      'install the release, or pass --kube-context',
    )
  if (database.state === 'unread')
    throw stillNeeded(`Airflow's database was not read: ${database.why}`, 'to leave its rows, pass --skip database')
  const [step] = left
  if (step !== undefined) throw stillNeeded(step.text, step.commands.map((one) => `\`${one}\``).join('\n'))
  const accounts = unknownTaskAccounts(planned, release.namespace)
  if (accounts.length > 0)
    throw stillNeeded(
      `tasks choose service accounts that cannot log in to Vault: ${someOf(accounts)}`,
      `add them to airflow_auth or team_auth in ${HUB_FILE}, and run ${plenum('apply')}`,
    )
}

/** The probe starts only the default task pods. */
function unknownTaskAccounts({ project, survey, hub }: Planned, namespace: string): string[] {
  if (!executorOf(chartValues(project.draft, project.deployment)).includes('Kubernetes')) return []
  const roles = readersOf(accessOf(hub.hub, hub.target)).flatMap(({ login }) => login ?? [])
  return readingCode(survey.code)
    .filter(({ text }) => roles.length > 0 && text.includes('pod_override'))
    .flatMap(({ path, text }) =>
      [...text.matchAll(/service_account_name\s*=\s*["']([\w.-]+)["']/g)].flatMap(([, name = '']) =>
        roles.some((login) => admitsAccount(login, { namespace, name })) ? [] : `${name} (${path})`,
      ),
    )
}

/** Whether `--remove-old` has anything to do. */
function hasOldValues({ opened, project, hub: { hub, target }, before, env }: Planned): boolean {
  return (
    env.moves.some(({ name }) => !env.held.some((one) => one.name === name)) ||
    opened.selection.entries.length > 0 ||
    before.some(({ readsHub }) => !readsHub) ||
    target.keepsOldValues === true ||
    hiddenOptions(hub.airflow.options.keys(), chartValues(project.draft, project.deployment)).length > 0
  )
}

export function* oldValueItems(planned: Planned, { removeOld, except = [] }: PlanOptions): Generator<Item> {
  const { survey, project, after, refusal, held } = planned
  const { hub } = planned.hub
  if (survey.release === undefined || refusal !== undefined || after.some(({ readsHub }) => !readsHub)) return
  if (removeOld !== true) {
    const exposed = hub.teams === undefined ? '' : ' Until they are removed, every team can read them.'
    if (hasOldValues(planned))
      yield [
        'notes',
        'value',
        `The old values stay in the chart and in Airflow's database, so that you can roll back. Once Airflow reads from Vault, editing them has no effect.${exposed} After the upgrade, remove them${survey.release.isGuess ? ', and name the release with --release and --namespace' : ''}`,
        rerunAdopt('--remove-old'),
      ]
    return
  }
  const keeping = (ids: readonly string[]): Rerun => rerunAdopt('--remove-old', ...exceptFlags(ids))
  const inValues = variablesInValues(chartValues(project.draft, project.deployment), except)
  const edited = held.flatMap((one) =>
    one.reason === 'in-vault' && inValues.some((other) => caselessKey(other) === caselessKey(one)) ? one.id : [],
  )
  if (edited.length > 0)
    yield [
      'left',
      'value',
      `The chart has values that Vault never had for ${someOf(edited)}. Airflow gets Vault's. Delete them from the chart, or replace Vault's`,
      rerunAdopt('--remove-old', '--overwrite'),
    ]
  const shared = new Set(hub.entries.filter(({ sharedWith }) => sharedWith === 'all').map(caselessKey))
  const exposed = inValues.flatMap((one) => (hub.teams === undefined || shared.has(caselessKey(one)) ? [] : one.id))
  if (exposed.length > 0)
    yield [
      'left',
      'value',
      `Every team's workers receive ${someOf(exposed)} as environment variables. Remove the variables from the chart values once all releases can read these entries from Vault. To keep the variables instead, exclude the entries from the adoption`,
      keeping(exposed),
    ]
  if (project.draft.changed().length > 0)
    yield [
      'notes',
      'deployment',
      'Do not roll back past the revision that runs now, because earlier ones may need what was removed. To go back further, restore the old values and rows first',
      commandLine('adopt --undo'),
    ]
}
