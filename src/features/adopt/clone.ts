/**
 * Populates the embedded Vault in a clone of an adopted project. The clone's plenum.yaml declares entries, but adoption
 * removed their values from the files. The values are therefore read from the git commit before the adoption, and from
 * this clone's `.env`.
 *
 * Invariant: an entry's old value is restored only if the entry has never had a value in this Vault. An old encryption
 * key is restored only if it is missing from `.env`.
 */
import { existsSync } from 'node:fs'
import { formatOf, settingsInText } from './model/settings.ts'
import { someOf } from './model/step.ts'
import type { AirflowProcess } from '../../sources/clean-up/index.ts'
import { decodeText, type ImportedEntry, type Origin, type TextFile } from '../../sources/read/index.ts'
import { mayBeTracked } from '../../core/entries/env-files.ts'
import { HUB_FILE } from '../../core/runtime/open-hub.ts'
import { chooseEntries } from './entries.ts'
import type { Project } from './project.ts'
import { newKey, WHEN_UNSET } from './safe-edits.ts'
import type { Survey } from './survey.ts'
import { git, type GitCommand } from '../../base/system/git.ts'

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
  const { hub, early, sources, deleted } = survey
  if (hub.current === undefined || early.target.kind !== 'embedded') return NOTHING_RECOVERED
  const old = filesBeforeAdoption(project)
  restoreKeys(project, old, survey.stores.vault.size === 0)
  const valueless = survey.valueless.filter(({ kind, id }) => !deleted.has(`${kind}:${id}`))
  if (valueless.length === 0 || old.size === 0) return NOTHING_RECOVERED
  const readings = sources.reread(old).map((one) => ({
    ...one,
    found: one.found.filter(({ fromShell = [] }) => fromShell.every((name) => project.env.get(name))),
  }))
  const code = survey.code.map(({ path, text }) => {
    const file = old.get(project.at(path))
    return { path, text: file === undefined ? text : decodeText(file).text }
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
  const wanted = selection.entries.filter(({ kind, id }) => valueless.some((one) => one.kind === kind && one.id === id))
  const isOld = ({ place }: Origin): boolean => 'file' in place && old.has(place.file)
  const ids = wanted.flatMap(({ kind, id, origins }) => (kind !== 'secret' && origins.every(isOld) ? id : []))
  if (ids.length > 0)
    project.draft.remarks.push({
      where: someOf(ids),
      text: 'recovered from the last git commit before `plenum adopt` ran. If a colleague has changed a value since then, ask them for the current value',
    })
  const entries = wanted.map((entry) => ({ ...entry, origins: entry.origins.filter((origin) => !isOld(origin)) }))
  const used = entries.flatMap(({ origins }) =>
    origins.flatMap(({ place }) => (place.kind === 'lines' ? place.name : [])),
  )
  return { entries, moved: moved.filter((name) => used.includes(name)) }
}

/**
 * Matches a required compose variable, `${NAME:?message}`. The message may be empty, because earlier Plenum releases
 * did not write one.
 */
const REQUIRED = new RegExp(String.raw`^\$\{(\w+):\?(?:${WHEN_UNSET})?\}$`)
const KEY = /^AIRFLOW__\w+_(?:FERNET_KEY|SECRET_KEY|JWT_SECRET)$/

/**
 * Restores the encryption keys that adoption moved from tracked files to `.env`. This clone's Airflow database was
 * encrypted with those keys. Generates a new key if the old one is not in git history.
 */
function restoreKeys(project: Project, old: ReadonlyMap<string, TextFile>, isFresh: boolean): void {
  const { draft, settings } = project
  if (mayBeTracked(project.at(draft.dotenv), project.env.all())) return
  for (const path of settings.filter((one) => ['compose', 'cfg'].includes(formatOf(one) ?? ''))) {
    draft.attempt(path, () => {
      const file = old.get(project.at(path))
      const before = new Map(file === undefined ? [] : settingsInText(path, decodeText(file).text))
      const now = new Map(settingsInText(path, draft.read(path)))
      for (const name of [...new Set([...before.keys(), ...now.keys()])].filter((one) => KEY.test(one))) {
        const required = REQUIRED.exec(now.get(name) ?? '')?.[1]
        const key = (before.get(name) ?? '').replace(/^\$\{\w+:?-(.*)\}$/, '$1')
        const variable = required ?? (isFresh && key !== '' && !now.has(name) ? name : undefined)
        if (variable === undefined || draft.variable(variable) !== '' || project.env.get(variable)) continue
        // Skip variables that the project already required before the adoption.
        if (key.includes('$') || (old.size > 0 && file === undefined)) continue
        draft.setVariable(variable, key === '' ? newKey() : key)
        const text =
          key === ''
            ? 'was newly generated and cannot decrypt existing database rows'
            : 'was restored from the last git commit before `plenum adopt` ran'
        draft.remarks.push({ where: draft.dotenv, text: `${variable} ${text}` })
      }
    })
  }
}

/**
 * Finds the commit that added plenum.yaml and the files that it modified. Returns their contents before that commit,
 * keyed by absolute path.
 */
function filesBeforeAdoption({ folder, env }: Project): Map<string, TextFile> {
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
