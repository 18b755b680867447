/**
 * Drafts the removal of what will be in Vault from the project's files. It takes the proof for granted: no file is
 * written without it.
 */
import { lineEndOf } from '../../adopt/draft.ts'
import { filesToEdit, planFinish, type Readers } from '../../clean-up/index.ts'
import type { CodeFile } from '../../dags/facts.ts'
import type { ImportedEntry, Origin, TextFile } from '../../importers/index.ts'
import { addressOf } from '../../plan/index.ts'
import { fingerprintKey } from '../../sensitive/index.ts'
import { decodeText } from '../../text/index.ts'
import { declaredEntries } from '../importing/declared-entries.ts'
import { type FoundReaders, variablesIn } from '../importing/readers.ts'
import type { OpenedImport } from '../importing/selection.ts'
import type { OpenHub } from '../open-hub.ts'
import type { Project } from './project.ts'

/** Those of `names` that nothing reads once the code is edited. `airflow` are the services that run it. */
export function unreadNames(
  names: readonly string[],
  code: readonly CodeFile[],
  { services }: Readers,
  airflow: readonly string[],
): string[] {
  const ofOthers = new Set(
    services.flatMap(({ name: service, variables }) =>
      variables.flatMap(({ name, takes }) =>
        airflow.includes(service) ? takes.filter((one) => one !== name) : [name, ...takes],
      ),
    ),
  )
  return names.filter((name) => !ofOthers.has(name) && !code.some(({ text }) => text.includes(name)))
}

export function removeLeftovers(
  project: Project,
  opened: OpenedImport,
  { hub }: OpenHub,
  readers: FoundReaders,
  code: readonly CodeFile[],
): void {
  const { draft } = project
  const { entries } = opened.selection
  const declared = declaredEntries(hub)
  const drafted = (path: string): TextFile => ({
    path,
    shown: project.pathOf(path),
    bytes: project.drafted(project.pathOf(path)),
  })
  const paths = [...filesToEdit(entries), ...project.settings.map((path) => project.at(path))]
  const { files, left, byHand } = planFinish({
    entries,
    isProven: () => true,
    pathOf: ({ kind, id }) => `${hub.vault.mount}/${declared.get(addressOf(kind, id))?.path ?? ''}`,
    imported: opened.readings,
    key: fingerprintKey(),
    readers: { ...readers, code: variablesIn(code.map(({ path, text }) => ({ path: project.at(path), text }))) },
    texts: {
      mode: 'comment',
      files: new Map(paths.map((path) => [path, drafted(path)])),
      readers: readers.texts.map(({ path }) => drafted(path)),
      reread: opened.reread,
    },
  })
  draft.attempt('clean-up', () => {
    for (const { shown, after, notes } of files) {
      draft.write(shown, decodeText({ bytes: after.reveal() }).text)
      draft.remarks.push(...notes.map((text) => ({ where: shown, text })))
    }
  })
  const emptied = emptyExports(project, opened, code)
  for (const { where, name, id, text, reason } of left)
    if (reason !== 'gone') draft.remarks.push({ where, text: `${name ?? id} stays: ${text}` })
  for (const {
    where: [first = ''],
    text,
  } of byHand)
    if (!emptied.has(first)) draft.remarks.push({ where: first, text })
}

/** An export stays as an empty file, for scripts that load it into Airflow. Returns the places that are gone. */
function emptyExports(project: Project, { readings, selection }: OpenedImport, code: readonly CodeFile[]): Set<string> {
  const moved = new Set(selection.entries.flatMap(({ origins }: ImportedEntry) => origins.map(({ where }) => where)))
  const byFile = new Map<string, Origin[]>()
  for (const { source, found, findings } of readings) {
    // What could not be read is not in Vault.
    if (source !== 'airflow-export' || findings.some(({ severity }) => severity === 'error')) continue
    for (const { origin } of found)
      if ('file' in origin.place) byFile.set(origin.place.file, [...(byFile.get(origin.place.file) ?? []), origin])
  }
  const gone = [...byFile].filter(([file, origins]) => {
    const path = project.pathOf(file)
    const isOpened = code.some((one) => one.path.endsWith('.py') && one.text.includes(path))
    if (isOpened || !origins.every(({ where }) => moved.has(where))) return false
    return project.draft.attempt(path, () =>
      project.draft.write(path, path.endsWith('.env') ? '' : `{}${lineEndOf(project.draft.read(path))}`),
    )
  })
  return new Set(gone.flatMap(([, origins]) => origins.map(({ where }) => where)))
}
