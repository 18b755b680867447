/** Finds the secrets that were replaced in Vault, and empties them in the files that an undo restores. */
import type { JsonObject } from '../../../airflow/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { decodeText } from '../../../base/text/index.ts'
import { type Entry, versionOf } from '../../../core/entries/entry.ts'
import { flattenData, type Hub } from '../../../hub/index.ts'
import { airflowName } from '../clone/model/given-values.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import type { Recipient } from '../model/env-moves.ts'
import { textOf } from '../model/compose.ts'
import { entryParts, keyParts, secretParts } from '../model/file-secrets.ts'
import type { Project } from '../project/project.ts'
import type { Versions } from './model/outdated.ts'
import { withoutReplaced } from './model/replaced.ts'
import { linesOf } from '../../../sources/clean-up/text-edit.ts'

/** The project as the undo records restore it, before any current value is written. */
interface Restored {
  /** Vault may no longer have a version with their values. */
  readonly recipients: readonly Recipient[]
  readonly files: ReadonlyMap<string, string>
}

/** Returns the files that it changes. */
export function dropReplaced(
  project: Project,
  hub: Hub,
  entries: readonly (readonly [Entry, Versions])[],
  { recipients, files }: Restored,
): string[] {
  const { draft } = project
  const live = entries.flatMap(([entry, { current }]) =>
    current === undefined ? [] : [...partsOf(entry, current), ...textsOf(entry, current)],
  )
  const old = entries.flatMap(([entry, { current, adopted }]) => {
    if (current === undefined || versionOf(entry) < 2) return []
    const names = [airflowName(entry), ...variablesOf(hub, entry).flatMap(({ name, isFile }) => (isFile ? [] : name))]
    const restored = recipients.flatMap(({ environment }) =>
      names.flatMap((name) => secretParts(name, environment.get(name)?.reveal() ?? '')),
    )
    return [...restored, ...(adopted === undefined ? [] : partsOf(entry, adopted))]
  })
  // A secret is still current inside a URL, but not as the start of its successor.
  const replaced = [...new Set(old)].filter(
    (part) => !live.some((one) => one === part || (one.includes(part) && /:\/\/|^\s*\{/.test(one))),
  )
  return draft.changed().filter((path) => {
    const [text, today] = [draft.read(path), new Set(linesOf(decodeText(project.originalFile(path))))]
    const returning = new Set(linesOf(files.get(path) ?? '').filter((line) => !today.has(line)))
    draft.write(path, withoutReplaced(text, returning, replaced))
    return draft.read(path) !== text
  })
}

function textsOf({ kind }: Entry, data: Sensitive<JsonObject>): string[] {
  return [...flattenData(kind, data).values()].map((value) => textOf(value.reveal()))
}

function partsOf(entry: Entry, data: Sensitive<JsonObject>): string[] {
  return entry.kind === 'secret' ? textsOf(entry, data).flatMap(keyParts) : entryParts({ ...entry, data }, [])
}
