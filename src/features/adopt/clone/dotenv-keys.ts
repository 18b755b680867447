/**
 * The encryption keys that adoption put into `.env`. Git does not track that file, but Airflow's database still needs
 * the keys after `git clean`, so the Vault service keeps a copy.
 *
 * Invariant: a key is written to `.env` only if neither that file nor the shell has it.
 */
import * as z from 'zod'
import { mayBeTracked } from '../../../core/entries/env-files.ts'
import {
  changeRecord,
  isWithoutMount,
  readRecord,
  type RecordTarget,
  type VaultRecord,
} from '../../../core/records/vault-record.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { ownFolder } from '../../../hub/index.ts'
import { decodeText, type TextFile } from '../../../sources/read/index.ts'
import { formatOf, settingsInText } from '../model/settings.ts'
import type { Project } from '../project/project.ts'
import { newKey } from '../project/new-key.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** By variable name. */
export type SavedKeys = Readonly<Record<string, string>>

const RECORD: VaultRecord<{ readonly keys: SavedKeys }> = {
  pathOf: (hub) => `${ownFolder(hub)}/dotenv-keys`,
  schema: z.object({ keys: z.record(z.string(), z.string()) }),
  empty: { keys: {} },
}

/** Matches a required compose variable, `${NAME:?message}`, whose message is Plenum's or empty. */
const REQUIRED = /^\$\{(\w+):\?(?:run plenum (adopt|up)[^}]*)?\}$/
const KEY = /^AIRFLOW__\w+_(?:FERNET_KEY|SECRET_KEY|JWT_SECRET)$/

export async function readSavedKeys(at: RecordTarget): Promise<SavedKeys> {
  try {
    return (await readRecord(RECORD, at)).content.keys
  } catch (error) {
    if (isWithoutMount(error)) return {}
    throw error
  }
}

/** Returns the variables from which Airflow's containers get a key. */
function keyVariables(project: Project): string[] {
  return project
    .airflow()
    .flatMap(({ takes }) => [...takes].flatMap(([name, used]) => (KEY.test(name) ? [name, ...used] : [])))
}

/** Copies the keys in the drafted `.env` to Vault. A replaced key stays in the record's older versions. */
export async function saveKeys(at: RecordTarget & { readonly observer: Observer }, project: Project): Promise<void> {
  const { draft } = project
  const present = new Map<string, string>()
  draft.attempt(draft.dotenv, () => {
    for (const name of keyVariables(project)) if (draft.variable(name) !== '') present.set(name, draft.variable(name))
  })
  if (present.size === 0) return
  await changeRecord(RECORD, at, ({ keys }) => {
    const changed = [...present.keys()].filter((name) => keys[name] !== present.get(name))
    for (const name of changed.filter((one) => one in keys))
      warn(
        at.observer,
        `${name} in ${draft.dotenv} has changed`,
        `if Airflow's database needs the old key, it is in the previous version of ${at.hub.vault.mount}/${RECORD.pathOf(at.hub)}`,
      )
    return changed.length === 0 ? undefined : { keys: { ...keys, ...Object.fromEntries(present) } }
  })
}

/**
 * Drafts the missing keys: from Vault, else from `old`, the files before the adoption, else newly generated. Only a
 * fresh clone gets a key that was moved out of airflow.cfg from `old`.
 */
export function restoreKeys(
  project: Project,
  {
    saved,
    old,
    isFresh,
  }: { readonly saved: SavedKeys; readonly old: ReadonlyMap<string, TextFile>; readonly isFresh: boolean },
): void {
  const { draft, settings } = project
  if (mayBeTracked(project.at(draft.dotenv), project.env.all())) return
  const restore = (variable: string, key: string, how: string): void => {
    // The plain variable would override these.
    const isReplaced = project
      .airflow()
      .some(({ environment }) => environment.has(`${variable}_CMD`) || environment.has(`${variable}_SECRET`))
    if (isReplaced || draft.variable(variable) !== '' || project.env.get(variable)) return
    draft.setVariable(variable, key)
    draft.remarks.push({ where: draft.dotenv, text: `${variable} ${how}` })
  }
  for (const [name, key] of Object.entries(saved))
    draft.attempt(draft.dotenv, () => restore(name, key, 'was restored from Vault'))
  for (const path of settings.filter((one) => ['compose', 'cfg'].includes(formatOf(one) ?? ''))) {
    // An airflow.cfg that adopt did not change has lost no key, and may belong to the containers' user.
    if (formatOf(path) === 'cfg' && !old.has(project.at(path))) continue
    draft.attempt(path, () => {
      const file = old.get(project.at(path))
      const before = new Map(file === undefined ? [] : settingsInText(path, decodeText(file)))
      const now = new Map(settingsInText(path, draft.read(path)))
      for (const name of [...new Set([...before.keys(), ...now.keys()])].filter((one) => KEY.test(one))) {
        const [, required, command] = REQUIRED.exec(now.get(name) ?? '') ?? []
        const key = (before.get(name) ?? '').replace(/^\$\{\w+:?-(.*)\}$/, '$1')
        const variable = required ?? (isFresh && key !== '' && !now.has(name) ? name : undefined)
        // Skip variables that the project already required before the adoption.
        if (variable === undefined || key.includes('$') || (old.size > 0 && file === undefined && command !== 'up'))
          continue
        if (key === '') restore(variable, newKey(), 'was newly generated and cannot decrypt existing database rows')
        else restore(variable, key, `was restored from the last git commit before ${plenum('adopt')} ran`)
      }
    })
  }
}
