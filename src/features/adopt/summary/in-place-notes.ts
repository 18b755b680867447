/** The notes of an adoption that leaves Airflow's settings and login as they are. Pure. */
import { PLENUM_BACKEND } from '../../../airflow/settings.ts'
import type { Plan } from '../../../core/plan/index.ts'
import { accessOf, centralReader, roleOf } from '../../../hub/index.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import type { Remark } from '../model/draft.ts'
import { type Item, someOf } from '../model/step.ts'
import type { Planned } from '../plan/plan.ts'
import type { DeclaredInPlace } from '../in-place/declare-entries.ts'
import { describeFolders } from '../in-place/model/own-backend.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

/** What the owners of a shared Vault would want to know before the user confirms. */
export function cautionsOf(changes: Plan['changes']): Remark[] {
  return changes.flatMap(({ kind, address, caution }) => {
    const text =
      kind === 'auth' ? "will be enabled for the hub's own roles, such as `ci`, without user lockout" : caution
    return text === undefined ? [] : { where: address, text: text.replaceAll('\n', '; ') }
  })
}

export function* declarationNotes({ survey: { inPlace }, hub }: Planned): Generator<Item> {
  if (inPlace === undefined) return
  const { ids, skipped, folders } = inPlace
  const where = describeFolders(folders ?? hub.hub.vault)
  if (ids.length > 0) yield ['notes', 'value', `Declared in place, and unchanged in ${where}: ${someOf(ids)}`]
  for (const { where: path, text } of skipped) yield ['notes', 'source', `Not declared: ${path}: ${text}`]
}

export function* keptLoginNotes(planned: Planned, inPlace: DeclaredInPlace): Generator<Item> {
  const { hub, target } = planned.hub
  const { folders, url } = inPlace
  const policy = roleOf(accessOf(hub, target), centralReader(hub)).name
  yield [
    'notes',
    'wiring',
    `Airflow keeps its settings and its login. Attach the policy ${policy} to that login, and keep the policies that it needs for anything else, such as config_path`,
  ]
  const unseen =
    folders === undefined ? 'which Vault and folders Airflow reads' : url === undefined && 'which Vault Airflow reads'
  yield [
    'notes',
    'proof',
    `Not checked: ${unseen ? `${unseen}, and ` : ''}whether Airflow's login can read the entries. To ask Airflow, run`,
    commandLine(`verify${planned.survey.release === undefined ? '' : ' --kubectl'}`, planned.hub.environment),
  ]
  const unread = (['connection', 'variable'] as const).filter((kind) => folders && folders[`${kind}s`] === undefined)
  for (const kind of unread)
    yield [
      'notes',
      'wiring',
      `Airflow reads no ${kind}s from Vault. Before you add one, set ${kind}s_path to ${hub.vault[`${kind}s`]}`,
    ]
  const missing = someOf(planned.survey.valueless.map(({ id }) => id))
  if (missing !== '') yield ['notes', 'value', `plenum.yaml declares entries that this Vault lacks: ${missing}`]
  yield* otherValues(planned, unread)
  if (hub.airflow.backend === 'wheel')
    yield ['notes', 'wiring', `Once the wheel is installed, set Airflow's [secrets] backend to ${PLENUM_BACKEND}`]
}

/** These files may be a laptop's. In Vault, their values would override the ones that production has. */
function* otherValues({ survey, hub }: Planned, unread: readonly string[]): Generator<Item> {
  const inVault = new Set(hub.hub.entries.map(caselessKey))
  const ids = survey.readings
    .flatMap(({ found }) => found)
    .filter((one) => one.kind === 'connection' || one.kind === 'variable')
    .filter((one) => !unread.includes(one.kind) && !inVault.has(caselessKey(one)))
    .map(({ id }) => id)
  const inFiles = ids.length === 0 ? '' : `, such as ${someOf(ids)}`
  yield [
    'notes',
    'value',
    `Airflow still gets what Vault lacks from its environment and database${inFiles}. To move those values, attach the policy, then run this where the files have this environment's values`,
    [commandLine('adopt --wired', hub.environment), ...unread.map((kind) => `--except '${kind}:*'`)].join(' '),
  ]
}
