/**
 * Renames an environment variable in plenum.yaml. Its entry keeps the old name, so the value and its history stay where
 * they are, in every environment and for every branch.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { type Entry, versionOf } from '../../core/entries/entry.ts'
import type { NamedEnvVar } from '../../core/entries/env-vars.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { type Session, envVarNamed } from '../../core/entries/find.ts'
import { restartNotes } from '../../core/entries/restart-notes.ts'
import { type ChangeOptions, type EntryChanged, propose, requireChangeable } from '../../core/entries/review.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { renameKey, setValue, splitFieldPath, writtenAt } from '../../hub/index.ts'
import { requireUsableName } from './env-var.ts'
import { served } from './serve-added.ts'
import { envVarName } from '../../hub/pages.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { isPointer, storedEnvName, isEnvVarEntry } from '../../hub/env-var-entry.ts'

/** @throws {CommandError | ProblemsError | VaultError} */
export async function renameEnvVar(
  session: Session,
  { entry, variable }: { readonly entry: Entry; readonly variable: NamedEnvVar },
  newName: string,
  options: ChangeOptions,
): Promise<EntryChanged> {
  const { name, entry: declared } = variable
  requireUsableName(session, newName)
  await requireChangeable(session, entry)
  const edits = new FileEdits(session)
  const { file, keys } = envVarPath(session.hub, declared.project, name)
  const newKeys = [...keys.slice(0, -1), newName]
  if (writtenAt(edits.text(file), newKeys) !== undefined)
    throw new CommandError('entry-exists', `environment variable ${newName} already exists`, {
      hint: 'choose a different name',
    })
  const [key, kept] = isPointer(variable)
    ? [
        'field',
        declared.kind === 'secret' && !isEnvVarEntry(declared) ? splitFieldPath(variable.field).join('.') : undefined,
      ]
    : ['vault_name', storedEnvName(declared)]
  edits.edit(file, (text) => {
    const renamed = renameKey(text, keys, newName)
    return kept === undefined ? renamed : setValue(renamed, [...newKeys, key], kept === newName ? undefined : kept)
  })
  for (const other of isPointer(variable) ? [] : (declared.envVars?.slice(1) ?? []))
    edits.edit(file, (text) => setValue(text, [...keys.slice(0, -1), other.name, 'env_var'], newName))
  for (const place of session.hub.overrides?.values() ?? []) {
    const over = [...place.keys, declared.project, 'env_vars', name]
    if (writtenAt(edits.text(place.file), over) !== undefined)
      edits.edit(place.file, (text) => renameKey(text, over, newName))
  }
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
  return served(session, changed)
}
