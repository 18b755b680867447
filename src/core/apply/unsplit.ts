/**
 * Recognizes the secrets in which earlier releases kept all of a project's environment variables. `plenum upgrade`
 * splits them, and until it has finished, an Airflow with that release's files still reads them.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import { isEnvVarEntry, storedEnvName } from '../../hub/env-var-entry.ts'
import { SPLIT } from '../../hub/formats/marks.ts'
import { type Hub, projectFolder } from '../../hub/index.ts'
import { entriesWith, entriesWithId } from '../../hub/pages.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'
import { type Actual, type Desired, isEntry } from '../plan/index.ts'
import type { ListTarget } from './env-var-lists.ts'
import { ignoring } from '../../vault/errors.ts'
import { stateOf } from '../../vault/kv2-history.ts'

export const HOLDER_NAME: RegExp = /^(?:airflow|container)_env(?:_\d+)?$/

export interface Holder {
  readonly project: string
  readonly name: string
  readonly path: string
  /** Whether `upgrade` has finished with it. It then has only the fields that no variable named. */
  readonly isSplit: boolean
}

/** Returns those that are undeclared and have a value. @throws {VaultError} */
export async function findHolders({ hub, client, signal }: ListTarget, only?: string): Promise<Holder[]> {
  const found = await mapBounded(candidates(hub, only), client.pace, async ([project = '', name = '']) => {
    const path = `${projectFolder(hub, project)}/${name}`
    const stored = await unlessDenied(() => readSecretVersions(client, hub.vault.mount, path, signal)).catch(
      ignoring('vault-not-found'),
    )
    if (stored === undefined || stored === 'hidden') return []
    if (!stored.versions.slice(-1).some((newest) => stateOf(newest) === 'kept')) return []
    return [{ project, name, path, isSplit: stored.customMetadata[SPLIT] === String(stored.currentVersion) }]
  })
  return found.flat()
}

/** @throws {VaultError} */
export async function unsplitHolders(at: ListTarget, only?: string): Promise<Holder[]> {
  return (await findHolders(at, only)).filter(({ isSplit }) => !isSplit)
}

/** The `vault_name` of a variable from a numbered secret ends with that secret's name. */
function candidates(hub: Hub, only: string | undefined): string[][] {
  const ids = entriesWith(hub, 'envVars')
    .filter((entry) => isEnvVarEntry(entry) && entry.project === (only ?? entry.project))
    .flatMap((entry) =>
      ['airflow_env', 'container_env', storedEnvName(entry)?.split('.')[1] ?? '']
        .filter((name) => HOLDER_NAME.test(name))
        .map((name) => `${entry.project}/${name}`),
    )
  return [...new Set(ids)].filter((id) => entriesWithId(hub, id).length === 0).map((id) => id.split('/'))
}

/** @throws {CommandError | VaultError} */
export async function requireSplit(at: ListTarget, project?: string): Promise<void> {
  const [holder] = await unsplitHolders(at, project)
  if (holder !== undefined) throw upgradeNeeded(`the secret ${holder.project}/${holder.name}`)
}

/** Such a checkout would send Airflow back to a secret that no longer has its variables. @throws {CommandError} */
export function requireNoSplitDeclared(desired: readonly Desired[], actual: readonly Actual[]): void {
  const declared = new Set(desired.map(({ address }) => address))
  const split = actual.filter(isEntry).find(({ address, metadata }) => SPLIT in metadata && declared.has(address))
  if (split !== undefined)
    throw new CommandError(
      'apply-older-checkout',
      `${plenum('upgrade')} has split ${split.address}, which this checkout still declares`,
      {
        hint: `merge the commit of that upgrade, or run ${plenum('upgrade')} on this branch too`,
      },
    )
}
