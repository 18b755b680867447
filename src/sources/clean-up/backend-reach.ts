/** Determines which of a hub's entries Airflow's VaultBackend can find with a given set of keyword arguments. Pure. */
import { backendFolders } from '../../airflow/backend-folders.ts'
import { jsonObjectOf } from '../../airflow/index.ts'
import { isForAgent } from '../../airflow/settings.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import type { Hub } from '../../hub/index.ts'
import { objectFolder, type ObjectKind } from '../../hub/layout.ts'
import type { BackendArguments } from '../read/found.ts'
import type { Store } from './lookups.ts'

export type Kwargs = Readonly<Record<string, unknown>>

/**
 * The keyword arguments of Airflow's VaultBackend, or one of two special values. `own` means that the arguments come
 * from a file that Plenum generated. `unknown` means that Plenum cannot read them.
 */
export type Reach = Kwargs | 'own' | 'unknown'

/** Checks whether a path or command refers to a file that Plenum writes for Airflow. */
export function refersToPlenumFile(text: string): boolean {
  return ['/.plenum/credentials/', '/.plenum/compose/airflow', '/run/plenum/', '/run/plenum-team/'].some((sign) =>
    text.includes(sign),
  )
}

/** @throws {CommandError} */
export function reachOf({ from, text }: Pick<BackendArguments, 'from' | 'text'>): Reach {
  if (from === 'value') return jsonObjectOf(text.reveal() || '{}') ?? 'unknown'
  if (from === 'command') return refersToPlenumFile(text.reveal()) ? 'own' : 'unknown'
  if (text.reveal() === 'plenum-airflow') throw upgradeNeeded("the chart's secrets backend")
  return 'unknown'
}

/**
 * Checks whether the backend connects to one of `addresses` or to Plenum's agent. `defaultAddress` is the value of
 * VAULT_ADDR.
 */
export function connectsToServer(
  reach: Reach,
  addresses: readonly string[],
  defaultAddress: string | undefined,
): boolean {
  if (typeof reach === 'string') return reach === 'own'
  const bare = (address: unknown): string => String(address).replace(/\/+$/, '')
  return isForAgent(reach) || addresses.map(bare).includes(bare(reach['url'] ?? defaultAddress))
}

/** Checks whether the backend reads entries of this kind from the hub's paths in Vault and from nowhere else. */
export function readsOnlyHub(kwargs: Kwargs, vault: Hub['vault'], kind: ObjectKind): boolean {
  const folders = backendFolders(kwargs).filter((one) => one.kind === kind)
  const isHubs = ({ mount, path, isVersioned }: (typeof folders)[number]): boolean =>
    isVersioned && `${mount}/${path}/`.startsWith(`${vault.mount}/${objectFolder(vault, kind)}/`)
  return folders.length > 0 && folders.every(isHubs)
}

/**
 * Filters `stored` to the entries that one Airflow process can find in Vault. `own` contains the backend settings of
 * that process. `all` contains the backend settings of every process.
 *
 * With team isolation, a process is not expected to find other teams' entries. So if this process reads only from the
 * hub's paths in Vault, the result includes every entry that any process can find.
 */
export function reachableEntries(
  stored: Store,
  { vault, teams, entries }: Pick<Hub, 'vault' | 'teams' | 'entries'>,
  own: readonly Reach[],
  all: readonly Reach[] = own,
): Store {
  const found = entries.filter(({ kind, id, path, copies = [] }) => {
    if (kind === 'secret') return false
    const paths = [path, ...copies].map((one) => `${vault.mount}/${one}`)
    const finds = (reach: Reach): boolean =>
      typeof reach === 'string'
        ? reach === 'own'
        : backendFolders(reach).some(
            (one) => one.kind === kind && one.isVersioned && paths.includes(`${one.mount}/${one.path}/${id}`),
          )
    const isOfOtherTeam = (reach: Reach): boolean =>
      teams !== undefined && typeof reach !== 'string' && readsOnlyHub(reach, vault, kind)
    return own.every((reach) => finds(reach) || isOfOtherTeam(reach)) && all.some(finds)
  })
  const keys = new Set(found.map(({ kind, id }) => `${kind}:${id}`))
  return new Map([...stored].filter(([key]) => keys.has(key)))
}
