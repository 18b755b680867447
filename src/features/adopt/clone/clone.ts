/**
 * Populates the local Vault in a clone of an adopted project. The clone's plenum.yaml declares entries, but adoption
 * removed their values from the files. The values are therefore read from the git commit before the adoption, and from
 * this clone's `.env`.
 *
 * Invariant: an entry's old value is restored only if the entry has never had a value in this Vault.
 */
import { existsSync } from 'node:fs'
import { someOf } from '../model/step.ts'
import type { AirflowProcess } from '../../../sources/clean-up/index.ts'
import { decodeText, type ImportedEntry, type Origin, type TextFile } from '../../../sources/read/index.ts'
import { shapeOfFields } from '../../../core/entries/shapes.ts'
import { type DeclaredEntry, type EnvSource, flattenData } from '../../../hub/index.ts'
import type { VaultClient } from '../../../vault/index.ts'
import type { Endpoint } from '../../../core/runtime/endpoint.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { HUB_FILE } from '../../../core/runtime/open-hub.ts'
import { chooseEntries } from '../entries.ts'
import type { Project } from '../project.ts'
import { readSavedKeys, restoreKeys } from './dotenv-keys.ts'
import { hadOtherStore } from '../upgrade/old-store.ts'
import type { Survey } from '../survey.ts'
import { git, type GitCommand } from '../../../base/system/git.ts'
import { envFilesOf } from './clone-files.ts'
import { earlierVariables, listedSecret } from './clone-listed.ts'

export interface Recovered {
  readonly entries: readonly ImportedEntry[]
  /**
   * The `.env` variables whose values went into the recovered entries. Excludes variables that are still used
   * elsewhere.
   */
  readonly moved: readonly string[]
}

export const NOTHING_RECOVERED: Recovered = { entries: [], moved: [] }

export async function recoverInClone(
  survey: Survey,
  project: Project,
  processes: readonly AirflowProcess[],
): Promise<Recovered> {
  const { hub, early, deleted } = survey
  if (hub.current === undefined || early.target.kind === 'remote') return NOTHING_RECOVERED
  const isService = early.target.kind === 'service'
  const old = filesBeforeAdoption(project)
  const work = (_: Endpoint, client: VaultClient) => readSavedKeys({ hub: early.hub, client })
  const saved = isService ? await withVault({ hub: early, observer: silent, readOnly: true, work }) : {}
  restoreKeys(project, { saved, old, isFresh: survey.stores.vault.size === 0 })
  const wanted = survey.valueless.filter(({ kind, id }) => !deleted.has(`${kind}:${id}`))
  if (wanted.length === 0 || old.size === 0 || (isService && hadOtherStore(early, project))) return NOTHING_RECOVERED
  const sources = [...envFilesOf(project), ...earlierVariables(project, old)]
  const listed = wanted.flatMap(
    (one) => (one.kind === 'secret' && listedSecret(project, early.hub, one, sources)) || [],
  )
  for (const { entry, from } of listed) project.draft.remarks.push({ where: entry.id, text: `taken from ${from}` })
  const rebuilt = await rebuildEntries(survey, project, { wanted, old, processes, env: project.env })
  if (rebuilt.fromGit.length > 0)
    project.draft.remarks.push({
      where: someOf(rebuilt.fromGit),
      text: 'recovered from the last git commit before `plenum adopt` ran. If a colleague has changed a value since then, ask them for the current value',
    })
  return { ...rebuilt, entries: [...rebuilt.entries, ...listed.map(({ entry }) => entry)] }
}

interface Rebuilding {
  readonly wanted: readonly DeclaredEntry[]
  readonly old: ReadonlyMap<string, TextFile>
  readonly processes: readonly AirflowProcess[]
  /** The variables with which `survey.sources` expands `${NAME}`. */
  readonly env: EnvSource
}

/** Repeats the adoption on the `old` files. `fromGit` has the IDs of the entries that take anything from those files. */
export async function rebuildEntries(
  survey: Survey,
  project: Project,
  { wanted, old, processes, env }: Rebuilding,
): Promise<Recovered & { readonly fromGit: readonly string[] }> {
  const readings = survey.sources.reread(old).map((one) => ({
    ...one,
    found: one.found.filter(({ fromShell = [] }) => fromShell.every((name) => env.get(name))),
  }))
  const code = survey.code.map((one) => {
    const file = old.get(project.at(one.path))
    return file === undefined ? one : { path: one.path, text: decodeText(file).text }
  })
  const input = {
    readings,
    code,
    processes,
    containers: project.containers(old),
    moves: true,
    editsCode: true,
    without: [],
  }
  const { selection, moved } = await chooseEntries(survey, input)
  const found = selection.entries.filter((entry) =>
    wanted.some((one) => one.kind === entry.kind && one.id === entry.id && isWhole(one, entry)),
  )
  const isOld = ({ place }: Origin): boolean => 'file' in place && old.has(place.file)
  const fromGit = found.flatMap(({ id, origins }) => (origins.length === 0 || origins.some(isOld) ? id : []))
  const entries = found.map((entry) => ({ ...entry, origins: entry.origins.filter((origin) => !isOld(origin)) }))
  const used = entries.flatMap(({ origins }) =>
    origins.flatMap(({ place }) => (place.kind === 'lines' ? place.name : [])),
  )
  return { entries, fromGit, moved: moved.filter((name) => used.includes(name)) }
}

/** A connection that is built from several variables lacks a field for each variable that is not set. */
function isWhole(declared: DeclaredEntry, { kind, data }: ImportedEntry): boolean {
  if (declared.shape?.type !== 'generic') return true
  const present = shapeOfFields(declared, flattenData(kind, data))?.fields ?? []
  return declared.shape.fields.every(({ name }) => present.some((one) => one.name === name))
}

/**
 * Finds the commit that added plenum.yaml and the files that it modified. Returns their contents before that commit,
 * keyed by absolute path.
 */
export function filesBeforeAdoption({ folder, env }: Project): Map<string, TextFile> {
  const read = (command: GitCommand, ...args: string[]) => git(command, args, { cwd: folder, env: env.all() }).stdout
  const commit = read('log', '-1', '--diff-filter=A', '--format=%H', '--', HUB_FILE)?.toString().trim() ?? ''
  const changed =
    commit && read('diff-tree', '-r', '-z', '--relative', '--name-only', '--diff-filter=M', `${commit}^`, commit)
  return new Map(
    (changed?.toString().split('\0') ?? []).flatMap((name) => {
      const path = `${folder}/${name}`
      const bytes = name !== '' && existsSync(path) ? read('cat-file', 'blob', `${commit}^:./${name}`) : undefined
      return bytes === undefined ? [] : [[path, { path, shown: name, bytes }] as const]
    }),
  )
}
