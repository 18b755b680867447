/**
 * The checks that run before `plenum adopt --undo` changes a Helm chart's values. Reverting only some of the Vault
 * settings would be worse than reverting none. Pure.
 */
import { variableOfOption } from '../../../airflow/option-variables.ts'
import { POD_FILES } from '../../../airflow/index.ts'
import { BUILT_IN_OPTIONS } from '../../../core/kubernetes/chart.ts'
import type { SkippedChange } from '../../../sources/clean-up/index.ts'
import { restored } from '../../../sources/clean-up/restore.ts'
import type { UndoRecord } from '../../../sources/clean-up/undo-record.ts'
import { HUB_FILE } from '../../../core/runtime/open-hub.ts'
import { someOf } from '../model/step.ts'

/** Returns the values files that cannot be fully restored. `records` must be in the order in which they are undone. */
export function conflictsInValues(records: readonly UndoRecord[], read: (path: string) => string): SkippedChange[] {
  const all = records.flatMap(({ files, digests }) => files.map((file) => ({ file, digests })))
  const wired = all.flatMap(({ file }) =>
    file.shown !== HUB_FILE && file.hunks.some(({ after }) => after.includes(POD_FILES.folder)) ? file.path : [],
  )
  return [...new Set(wired)].flatMap((path) => {
    let text = read(path)
    for (const { file, digests } of all.filter((one) => one.file.path === path)) {
      const result = restored(text, file, digests)
      const places = someOf(result.left.flatMap(({ names }) => names.map((name) => name.replace(/ \(now at .*/, ''))))
      if (result.left.length > 0)
        return {
          where: file.shown,
          text: `this file was edited after the adoption (at ${places}), so no files were restored. Use git to recover an earlier version`,
        }
      text = result.text
    }
    return []
  })
}

/**
 * Returns the Airflow options, such as the Fernet key, that the undo would switch from Vault back to the chart's
 * Secret.
 */
export function switchedOptions(records: readonly UndoRecord[]): string[] {
  const added = records.flatMap(({ files }) => files.flatMap(({ hunks }) => hunks.map(({ after }) => after))).join('')
  return BUILT_IN_OPTIONS.filter((option) => added.includes(`${variableOfOption(option)}: false`))
}
