/**
 * Renames an environment variable in plenum.yaml. Its field keeps the old name, so the value and its history stay where
 * they are, in every environment and for every branch.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { type Entry, versionOf } from '../../core/entries/entry.ts'
import { envVarNamed, type NamedEnvVar, servedFromError } from '../../core/entries/env-vars.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import type { Session } from '../../core/entries/find.ts'
import { restartNotes } from '../../core/entries/restart-notes.ts'
import { type ChangeOptions, type EntryChanged, propose, requireChangeable } from '../../core/entries/review.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { renameKey, setValue, splitFieldPath, writtenAt } from '../../hub/index.ts'
import { requireUsableName, withDelivery } from './env-var.ts'
import { served } from './serve-added.ts'
import { envVarName } from '../../hub/pages.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

/** @throws {CommandError | ProblemsError | VaultError} */
export async function renameEnvVar(
  session: Session,
  { entry, variable }: { readonly entry: Entry; readonly variable: NamedEnvVar },
  newName: string,
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { name, entry: declared } = variable
  if (declared.kind !== 'secret')
    throw servedFromError(
      session,
      variable,
      (id) =>
        `run ${plenum(`rename ${id} NEW_ID`)} to rename that entry, or change the name under env_vars in plenum.yaml`,
    )
  requireUsableName(session, newName)
  await requireChangeable(session, entry)
  const edits = new FileEdits(session)
  const { file, keys } = envVarPath(session.hub, declared.project, name)
  const newKeys = [...keys.slice(0, -1), newName]
  if (writtenAt(edits.text(file), newKeys) !== undefined)
    throw new CommandError('entry-exists', `environment variable ${newName} already exists`, {
      hint: 'choose a different name',
    })
  const field = splitFieldPath(variable.field).join('.')
  edits.edit(file, (text) =>
    setValue(renameKey(text, keys, newName), [...newKeys, 'field'], field === newName ? undefined : field),
  )
  const after = edits.result()
  const renamed = envVarNamed(after.hub, `${declared.project}/${newName}`) ?? variable
  const changed = await propose(
    session,
    {
      action: 'rename',
      envVar: name,
      newId: newName,
      entry,
      edits,
      fields: [],
      notes: [
        `in every environment, code that reads ${name} will no longer get it: ${plenum(`uses ${name}`)} lists the DAGs`,
      ],
      afterwards: restartNotes(after, { ...renamed.entry, envVars: [renamed] }, [renamed.field], 'added'),
      undo: commandLine(`rename ${envVarName(after.hub, renamed)} ${name}`),
      save: async () => versionOf(entry),
      finish: () => [],
    },
    options,
  )
  return withDelivery(session, renamed, await served(session, changed))
}
