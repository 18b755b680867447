/**
 * `plenum remove --to-database`: hands a variable back to Airflow's database.
 *
 * Invariant: tasks get the same value at every moment. The row is written and read back before Vault loses the entry,
 * and other environments keep theirs.
 */
import { readStoredVariable, shellQuote, variableEnvName } from '../../airflow/index.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { readContent } from '../../core/entries/content.ts'
import { type Entry, titleOf } from '../../core/entries/entry.ts'
import { entryMissingError, type Session } from '../../core/entries/find.ts'
import { denied } from '../../core/entries/refusals.ts'
import type { Obstacle } from '../../core/workloads/workload.ts'
import { CASE_COMMENT } from '../../hub/edit/entry-comment.ts'
import { askAboutRow, reachAirflow } from './airflow-row.ts'

export interface HandBack {
  readonly notes: readonly string[]
  /** Absent in a dry run. @throws {CommandError} unless the row has Vault's value afterwards. */
  readonly writeRow?: () => Promise<void>
}

/** Changes nothing. @throws {CommandError | VaultError} */
export async function prepareHandBack(session: Session, entry: Entry): Promise<HandBack> {
  const { kind, id, declared, stored } = entry
  if (kind !== 'variable') throw usageError(`--to-database applies only to variables, and not to ${titleOf(entry)}`)
  const content = await readContent(session, entry)
  if (content === undefined) throw entryMissingError(session, entry)
  if (content.data === undefined) throw await denied(session, entry, 'read')
  const reading = readStoredVariable(content.data)
  if (reading.kind !== 'variable') throw refusal(entry, 'its value is not valid', `fix it with ${plenum('set')}`)
  if (declared?.isCaseInsensitive === true)
    throw refusal(
      entry,
      'Vault also serves it under other spellings, and a row has only one',
      `spell it ${id} in all DAGs, and delete the comment "${CASE_COMMENT}" from its declaration`,
    )
  const notes = [
    "Vault's value is first written to Airflow's database, and replaces any row there",
    ...(session.hub.teams === undefined ? [] : ['every team can read and change a row']),
  ]
  if (session.isDryRun === true) return { notes: [...notes, 'a dry run does not check that Airflow can be reached'] }
  const airflow = await reachAirflow(session)
  if ('cause' in airflow) throw unreached(entry, airflow)
  for (const workload of airflow.workloads) {
    const isSet = await askAboutRow(session, workload, entry, { action: 'is-in-environment' })
    if (typeof isSet !== 'boolean') throw unreached(entry, isSet)
    if (isSet)
      throw refusal(
        entry,
        `${workload.name} has ${variableEnvName(id)}, which would override the row`,
        "remove that variable from Airflow's environment, and restart Airflow",
      )
  }
  const order = { action: 'write', value: reading.value, description: stored?.customMetadata['description'] } as const
  return {
    notes,
    async writeRow() {
      const isWritten = await askAboutRow(session, airflow.database, entry, order)
      if (typeof isWritten !== 'boolean') throw unreached(entry, isWritten)
      if (!isWritten) throw refusal(entry, 'its new row did not keep the value', 'run the command again')
    },
  }
}

function refusal(entry: Entry, why: string, hint: string): CommandError {
  return new CommandError('entry-no-row', `${titleOf(entry)} stays in Vault: ${why}`, { hint })
}

function unreached(entry: Entry, { message, hint }: Obstacle): CommandError {
  const name = shellQuote(`variable:${entry.id}`)
  const write = `import sys; from airflow.models import Variable; Variable.set(${JSON.stringify(entry.id)}, sys.stdin.read())`
  return refusal(
    entry,
    `cannot reach Airflow's database (${message})`,
    [
      hint,
      "or do it by hand, with a `python` that runs where Airflow's scheduler does:",
      `  ${commandLine(`show ${name} --reveal`)} | python -c ${shellQuote(write)}`,
      `  ${commandLine(`remove ${name}`)}`,
    ].join('\n'),
  )
}
