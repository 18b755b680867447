/** Finds the VaultBackend that an Airflow had before Plenum, and the folders that it reads. Pure. */
import { backendFolders } from '../../../../airflow/backend-folders.ts'
import { indirectOption, jsonObjectOf } from '../../../../airflow/index.ts'
import { BACKEND_CLASS_VARIABLES } from '../../../../airflow/other-backend.ts'
import { parseRecord } from '../../../../base/json/record.ts'
import { isForAgent, isVaultBackend } from '../../../../airflow/settings.ts'
import { CommandError } from '../../../../base/findings/failure.ts'
import { formComplaint } from '../../../../hub/rules/vault-paths.ts'
import { type Kwargs, refersToPlenumFile } from '../../../../sources/clean-up/backend-reach.ts'
import { optionOf } from '../../model/file-secrets.ts'

/** One Airflow process's settings, by the name of their environment variable. */
export type Settings = ReadonlyMap<string, string>

export interface OwnBackend {
  /** Undefined if the files do not show them. They may contain a password, so never print them. */
  readonly kwargs: Kwargs | undefined
  /** The address that Airflow uses, if the files show it. */
  readonly url: string | undefined
  /** A setting that would stop working with Plenum's kwargs, or would override them. */
  readonly dependent: string | undefined
}

/** Returns the process's Vault backends, except those that Plenum configured. Airflow 3 tasks may have their own. */
export function ownBackends(settings: Settings): OwnBackend[] {
  const fromConfigPath = [...settings].find(
    ([name, value]) => value !== '' && indirectOption(optionOf(name) ?? '')?.from === 'backend',
  )
  return BACKEND_CLASS_VARIABLES.flatMap((variable): OwnBackend[] => {
    const text = settings.get(`${variable}_KWARGS`) ?? ''
    const command = settings.get(`${variable}_KWARGS_CMD`) ?? ''
    const isPlenums = refersToPlenumFile(text || command) || isForAgent(parseRecord(text) ?? {})
    if (!isVaultBackend(settings.get(variable)?.trim()) || isPlenums) return []
    const prefix = `${variable}_KWARG__`
    const singles = [...settings].filter(([name]) => name.startsWith(prefix))
    const overrides = Object.fromEntries(
      singles.map(([name, value]) => [name.slice(prefix.length).toLowerCase(), value]),
    )
    const base = jsonObjectOf(text || command || '{}')
    // Without any kwargs in the files, they probably come from a Secret or from the host.
    const kwargs = base && Object.keys(base).length + singles.length > 0 ? { ...base, ...overrides } : undefined
    const url = kwargs && (kwargs['url'] || settings.get('VAULT_ADDR'))
    const isUrl = typeof url === 'string' && /^https?:/.test(url) && URL.canParse(url)
    return [{ kwargs, url: isUrl ? url : undefined, dependent: (fromConfigPath ?? singles[0])?.[0] }]
  })
}

/** Where Airflow looks up entries. A folder is undefined if its path is null, which turns those lookups off. */
export interface AirflowFolders {
  readonly namespace: string | undefined
  readonly mount: string
  readonly connections: string | undefined
  readonly variables: string | undefined
}

/** @throws {CommandError} if a hub cannot describe what the backends read. */
export function commonFolders(first: Kwargs, others: readonly Kwargs[]): AirflowFolders {
  const folders = foldersOf(first)
  if (others.some((one) => JSON.stringify(foldersOf(one)) !== JSON.stringify(folders)))
    throw notInPlace("Airflow's processes read different folders")
  return folders
}

function foldersOf(kwargs: Kwargs): AirflowFolders {
  const { mount_point: mountPoint = 'secret', namespace, global_secrets_path: fallback } = kwargs
  if (!mountPoint) throw notInPlace('mount_point is null or empty, so each ID names its own mount')
  const all = backendFolders(kwargs)
  const [first] = all
  if (first === undefined) throw notInPlace('Airflow reads neither connections nor variables from Vault')
  if (!first.isVersioned) throw notInPlace('Airflow reads KV version 1, and a hub needs version 2')
  if (new Set(all.map(({ kind }) => kind)).size < all.length || typeof fallback === 'string')
    throw notInPlace('Airflow searches several folders for one ID')
  if (all.some(({ mount, path }) => formComplaint(`${mount}/${path}`) !== undefined))
    throw notInPlace('the mount or a folder is empty, or is not a plain Vault path')
  const pathOf = (kind: string): string | undefined => all.find((one) => one.kind === kind)?.path
  const [connections, variables] = [pathOf('connection'), pathOf('variable')]
  if (all.some((one) => all.some((other) => one !== other && `${one.path}/`.startsWith(`${other.path}/`))))
    throw notInPlace('the folders of connections and variables overlap')
  return {
    namespace: typeof namespace === 'string' && namespace !== '' ? namespace : undefined,
    mount: first.mount,
    connections,
    variables,
  }
}

export function describeFolders({ mount, connections, variables }: Omit<AirflowFolders, 'namespace'>): string {
  return [connections, variables].flatMap((path) => (path === undefined ? [] : `${mount}/${path}`)).join(' and ')
}

export function notInPlace(why: string, hint?: string): CommandError {
  return new CommandError('adopt-not-in-place', `cannot adopt Airflow's Vault in place: ${why}`, { hint })
}
