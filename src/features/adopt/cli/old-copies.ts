/** `plenum adopt -e ENV` on a host whose Airflow already reads that environment. */
import { usageError } from '../../../base/findings/failure.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { confirmed } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { withPassingLogin } from '../../login/cli/index.ts'
import type { EnvLines } from '../host/env-lines.ts'
import { findOldCopies } from '../host/old-copies.ts'
import type { RowName } from '../model/old-rows.ts'
import type { Project } from '../project/project.ts'
import type { AdoptFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const idsOf = (rows: readonly RowName[]): string => rows.map(({ id }) => id).join(', ')

export async function oldCopiesCommand(project: Project, options: AdoptFlags, screen: Screen): Promise<number> {
  const { environment, removeRows = false, yes = false } = options
  if (project.deployment.kind !== 'compose')
    throw usageError(
      `this host has joined ${environment}, so there is nothing to copy`,
      `once ${plenum('status')} shows that Airflow reads from Vault, delete the old rows in Airflow's UI`,
    )
  if (options.dryRun === true)
    throw usageError("a dry run cannot ask Airflow's containers", 'omit --dry-run: only --remove-rows changes anything')
  const approveRows = async (ids: readonly string[]): Promise<boolean> =>
    removeRows || (!yes && screen.interactive && confirmed(`Delete the database rows of ${ids.join(', ')}?`, screen.io))
  const copies = await withPassingLogin({ ...options, hub: project.folder }, screen, () =>
    interruptible((signal) =>
      findOldCopies(project, { ...options, approveRows, mayRun: async () => yes, observer: screen, signal }),
    ),
  )
  const { lines, rows, unread, outcome } = copies
  screen.document({ envFiles: lines, oldRows: rows, rows: outcome ?? null, unread: unread ?? null })
  screen.say(`Airflow gets its values from ${environment}. No file was changed.`)
  for (const { file, replaced } of lines)
    if (replaced.length > 0) screen.print(`You can delete these lines from ${file}: ${replaced.join(', ')}`)
  showNeededLines(lines, screen)
  if (unread !== undefined) screen.warn(`Airflow's database was not read: ${unread}`)
  if (outcome === undefined && rows.length > 0)
    screen.print(`Airflow's database still has rows for ${idsOf(rows)}. To delete them, pass --remove-rows.`)
  const { removed = [], kept = [] } = outcome ?? {}
  if (removed.length > 0) screen.print(`Deleted the rows of ${idsOf(removed)}.`)
  for (const { id, reason } of kept) screen.fail(`the row of ${id} was not deleted: ${reason}`)
  return kept.length > 0 || (removeRows && unread !== undefined) ? 1 : 0
}

export function showNeededLines(lines: readonly EnvLines[], screen: Screen): void {
  for (const { file, needed } of lines)
    if (needed.length > 0)
      screen.warn(
        `keep these secrets in ${file}, because Vault does not replace them: ${needed.join(', ')}`,
        'to move one to Vault, see docs/reference/switch-over.md#a-variable-in-only-one-environment',
      )
}
