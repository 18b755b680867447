/**
 * Offers to enter the `external` entries that this machine's store lacks, as after a fresh clone.
 *
 * Invariant: this writes only to the embedded server or the Vault service, and never to a shared Vault.
 */
import { CommandError, describeFailure } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { table } from '../../../base/text/table.ts'
import type { UpReport } from '../../../core/reconcile/up-report.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { usesLocalVault } from '../../../core/runtime/with-vault.ts'
import { listEnvVars } from '../../../hub/env-var-name.ts'
import { describeShape } from '../../../hub/external.ts'
import type { DeclaredEntry, Hub } from '../../../hub/index.ts'
import { askText, askYesNo } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { UpFlags } from './options.ts'
import { isEnvVarEntry, isPointer } from '../../../hub/env-var-entry.ts'

/** Whether `plenum up` may ask an optional question. */
export function isAttended({ yes }: Pick<UpFlags, 'yes'>, { interactive, quiet, io }: Screen): boolean {
  return interactive && !quiet && yes !== true && !io.env['CI']
}

/** Returns the report as it stands after the user's input. The server must be running. */
export async function enterMissing(
  hub: OpenHub,
  report: UpReport,
  options: UpFlags,
  screen: Screen,
): Promise<UpReport> {
  const { io } = screen
  const entries = isAttended(options, screen) && usesLocalVault(hub) ? withoutValues(hub.hub, report) : []
  if (entries.length === 0) return report
  const rows = entries.map(({ kind, id, shape }) => ['', kind, visible(id), shape ? describeShape(shape) : ''])
  screen.say(
    [`No values on this machine for ${plural(entries.length, 'entry', 'entries')}:`, ...table(rows)].join('\n'),
  )
  if (!(await askYesNo('Enter the values now?', true, io))) return report

  const { addConnection, addEnv, addSecret, addVariable } = await import('../../entries/cli/index.ts')
  const add = { connection: addConnection, variable: addVariable, secret: addSecret, env: addEnv }
  // For `add`, `port` would mean the connection's port.
  const { port: _port, from: _from, ...common } = options
  const entered: string[] = []
  for (const { kind, id, project, isFile } of entries) {
    if (kind !== 'env' && entries.length > 1 && !(await askYesNo(`Enter ${kind} ${visible(id)}?`, true, io))) continue
    const fromFile = isFile ? await askText(`Path of the file for ${id}`, io) : undefined
    try {
      if (
        (await add[kind](
          { ...common, project, ...(fromFile !== undefined && { fromFile }), yes: true },
          screen,
          id,
        )) === 0
      )
        entered.push(id)
    } catch (error) {
      if (!(error instanceof CommandError) || error.code !== 'entry-value') throw error
      screen.failure(describeFailure(error))
    }
  }
  if (entered.length === 0) return report
  const { prepareAgain } = await import('../hold-server.ts')
  return { ...(await interruptible((signal) => prepareAgain(hub, report, { observer: screen, signal }))), entered }
}

type Missing = Pick<DeclaredEntry, 'id' | 'project' | 'shape'> & {
  readonly kind: DeclaredEntry['kind'] | 'env'
  readonly isFile?: boolean
}

/** Returns the missing entries, and then each environment variable without a value. */
function withoutValues({ entries }: Hub, { missing, verify }: UpReport): Missing[] {
  const addresses = new Set(missing)
  const lost = verify.lookups.filter(
    ({ kind, external, outcome }) => kind === 'env' && external && outcome.kind === 'lost',
  )
  const absent = entries.filter(({ kind, id }) => addresses.has(`${kind}:${id}`))
  const variables = [
    ...listEnvVars(absent).filter((one) => !isPointer(one)),
    ...listEnvVars(entries).filter(({ name, entry }) =>
      lost.some(({ id, project }) => id === name && project === entry.project),
    ),
  ]
  return [
    ...absent.filter((one) => !isEnvVarEntry(one)),
    ...variables.map(({ name: id, isFile, entry: { project } }) => ({ kind: 'env', id, project, isFile }) as const),
  ]
}
