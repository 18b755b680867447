/** For `--names env`: marks the imported variables that are settings under `env_vars`. */
import { groupBy } from '../../base/collections/groups.ts'
import { usageError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { notEditable } from '../../core/entries/file-edits.ts'
import { readHubFile } from '../../core/runtime/open-hub.ts'
import { envVarPath } from '../../hub/edit/declaration-path.ts'
import { setValues } from '../../hub/edit/yaml-edit.ts'
import { looksLikeSetting } from '../../hub/env-var-values.ts'
import { NotEditable, textOf } from '../../hub/index.ts'
import type { ImportedEntry } from '../../sources/read/index.ts'
import { matchesText } from '../../sources/read/patterns.ts'
import type { ImportHub } from './import-hub.ts'
import type { ImportOptions } from './options.ts'

export interface ImportedEnvVar {
  readonly name: string
  readonly entry: ImportedEntry
  readonly isSetting: boolean
  /** Whether its mark in plenum.yaml changes. */
  readonly isEdited: boolean
}

/**
 * A name that is already listed keeps its mark, unless a pattern matches it. `secret` wins over `setting`.
 * @throws {CommandError} if a pattern matches no name
 */
export function importedEnvVars(
  { current }: ImportHub,
  entries: readonly ImportedEntry[],
  { secret = [], setting = [] }: Pick<ImportOptions, 'secret' | 'setting'>,
): ImportedEnvVar[] {
  const chosen = (name: string): boolean | undefined =>
    secret.some((one) => matchesText(one, name)) ? false : setting.some((one) => matchesText(one, name)) || undefined
  const declared = new Map(current?.hub.entries.map((one) => [`${one.kind}:${one.id}`, one]))
  const all = entries
    .filter(({ kind }) => kind === 'secret')
    .flatMap((entry): ImportedEnvVar[] => {
      const { envVar: added } = entry
      if (added !== undefined) {
        const isSetting = chosen(added) ?? looksLikeSetting(added, textOf(entry.data.map(({ value = '' }) => value)))
        return [{ name: added, entry, isSetting, isEdited: isSetting }]
      }
      return (declared.get(`secret:${entry.id}`)?.envVars ?? [])
        .filter(({ field }) => Object.hasOwn(entry.data.reveal(), field))
        .map(({ name, isSetting: was = false }) => {
          const isSetting = chosen(name) ?? was
          return { name, entry, isSetting, isEdited: isSetting !== was }
        })
    })
  const unused = [...secret, ...setting].find((one) => !all.some(({ name }) => matchesText(one, name)))
  if (unused !== undefined)
    throw usageError(
      `${visible(unused)} matches no imported environment variable`,
      '--secret and --setting take names from the source, and need --names env',
    )
  return all
}

export function listingEnvVars(into: ImportHub, variables: readonly ImportedEnvVar[]): ImportHub {
  return {
    ...into,
    declaring(additions, ...rest) {
      const declared = into.declaring(additions, ...rest)
      const changed = new Map(declared.changed.map((one) => [one.file, one]))
      const due = variables.filter(({ entry, isEdited }) => isEdited && additions.includes(entry))
      if (due.length === 0) return declared
      for (const [project, own] of groupBy(due, ({ entry }) => entry.project)) {
        const { file, keys } = envVarPath(declared.hub.hub, project, '')
        const old = changed.get(file) ?? { file, before: readHubFile(file), text: readHubFile(file) }
        try {
          changed.set(file, {
            ...old,
            text: setValues(
              old.text,
              keys.slice(0, -1),
              own.map(({ name, isSetting }) => [[name, 'setting'], isSetting]),
            ),
          })
        } catch (error) {
          throw error instanceof NotEditable ? notEditable(file, error.message) : error
        }
      }
      const texts = new Map([...changed].map(([file, { text }]) => [file, text]))
      const text = texts.get(into.found.file) ?? declared.text
      return { ...declared, text, changed: [...changed.values()], hub: declared.reopen(text, texts) }
    },
  }
}
