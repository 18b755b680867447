/**
 * Decides whether an Airflow is adopted in place: it already reads the environment's Vault, so the hub takes over its
 * folders as they are. Pure.
 *
 * Invariant: the hub's folders are the ones that Airflow reads, or else nobody's.
 */
import { CommandError } from '../../../../base/findings/failure.ts'
import { type Hub, keepsOwnLogin, setValue, type VaultTarget, writtenAt } from '../../../../hub/index.ts'
import { withBlock } from '../../model/chart/chart-logins.ts'
import { textOf } from '../../model/compose.ts'
import { type AirflowFolders, commonFolders, describeFolders, notInPlace, type OwnBackend } from './own-backend.ts'
import { commandLine } from '../../../../base/findings/command-line.ts'

export interface InPlace {
  /** Undefined if the files do not show Airflow's kwargs. The folders in plenum.yaml then count. */
  readonly folders: AirflowFolders | undefined
  /** The address in Airflow's settings, if the files show it. */
  readonly url: string | undefined
  /** False if `--login` replaces Airflow's settings with Plenum's. */
  readonly keepsLogin: boolean
}

export interface Situation {
  readonly backends: readonly OwnBackend[]
  /** The environment, if plenum.yaml already has it. */
  readonly target: VaultTarget | undefined
  readonly environment: string
  readonly vaultAddress?: string | undefined
  readonly airflowAddress?: string | undefined
  readonly login?: string | undefined
  /** Whether the user skipped the wiring, and so may mean to leave Airflow's current Vault. */
  readonly mayMove: boolean
}

const BY_HAND = 'declare the folders and `airflow_auth: external` in plenum.yaml (docs/operate/existing-vault.md)'

/** Returns undefined for an ordinary adoption. @throws {CommandError} */
export function chooseInPlace(situation: Situation): InPlace | undefined {
  const { backends, target, vaultAddress, airflowAddress, login, mayMove } = situation
  const remote = target?.kind === 'remote' ? target : undefined
  const isExternal = remote !== undefined && keepsOwnLogin(remote)
  // Plenum may have issued this login, for settings that somebody pasted from `plenum airflow config`.
  const mayBeIssued =
    remote?.airflowAuth !== undefined ||
    (target !== undefined && backends.some(({ kwargs }) => kwargs === undefined || kwargs['auth_type'] === 'approle'))
  if (!isExternal && (backends.length === 0 || mayBeIssued)) return undefined
  const [first, ...others] = backends.map(({ kwargs }) => kwargs).filter((kwargs) => kwargs !== undefined)
  const urls = backends.flatMap(({ url }) => url ?? [])
  if (vaultAddress === undefined && remote === undefined) {
    if (mayMove || first === undefined) return undefined
    throw readsVault(situation.environment)
  }
  const addresses = [
    vaultAddress,
    airflowAddress,
    remote?.address,
    remote?.airflowAddress,
    remote?.otherAddresses,
  ].flat()
  const other = urls.find((url) => !addresses.some((address) => isSameAddress(address, url)))
  if (!isExternal && vaultAddress === undefined && (other !== undefined || urls.length === 0)) return undefined
  if (other !== undefined) {
    if (mayMove && !isExternal) return undefined
    throw notInPlace(
      `Airflow reads the Vault at ${new URL(other).origin}`,
      "if that is the same server, pass Airflow's address with --airflow-address. To move to another server, see docs/reference/import-sources.md#vault",
    )
  }
  if (first === undefined && !isExternal) {
    if (mayMove) return undefined
    throw notInPlace("the project's files do not show the backend's kwargs", BY_HAND)
  }
  const folders = first && commonFolders(first, others)
  const inPlace = { folders, url: urls[0], keepsLogin: login === undefined }
  if (!inPlace.keepsLogin) requireReplaceable(inPlace, backends)
  return inPlace
}

function isSameAddress(address: string | undefined, url: string): boolean {
  return address !== undefined && URL.canParse(address) && new URL(address).href === new URL(url).href
}

/** The command has no address from the project's files, because an administrator's token goes there. */
function readsVault(environment: string): CommandError {
  const command = commandLine('adopt --vault-address URL', environment === 'dev' ? 'prod' : environment)
  return new CommandError('adopt-reads-vault', 'Airflow already reads a Vault, so nothing was changed', {
    hint: `to keep the entries in that Vault, set VAULT_TOKEN to an administrator's token and run \`${command}\`. To move them to another Vault, see docs/reference/import-sources.md#vault`,
  })
}

/** Refuses `--login` if Airflow would get other values with Plenum's kwargs. */
function requireReplaceable({ folders }: InPlace, backends: readonly OwnBackend[]): void {
  const refuse = (why: string): CommandError =>
    notInPlace(`--login would replace the backend's kwargs, but ${why}`, "omit --login to keep Airflow's login")
  const dependent = backends.find((one) => one.dependent !== undefined)?.dependent
  if (dependent !== undefined) throw refuse(`${dependent} depends on them`)
  if (folders === undefined || backends.some(({ kwargs }) => kwargs?.['url'] === undefined))
    throw refuse('the files do not show all of them')
  if (folders.connections === undefined || folders.variables === undefined) throw refuse('they turn off some lookups')
}

/** Adds Airflow's login to plenum.yaml, and its folders if the file is new. @throws {NotEditable} */
export function withInPlace(
  original: string,
  { folders, keepsLogin }: InPlace,
  environment: string,
  isNew: boolean,
): string {
  const keys = ['environments', environment, 'vault']
  let text = original
  const auth = keepsLogin ? 'external' : undefined
  if (writtenAt(text, [...keys, 'airflow_auth']) !== auth) text = setValue(text, [...keys, 'airflow_auth'], auth)
  if (!isNew || folders === undefined) return text
  if (folders.namespace !== undefined) text = setValue(text, [...keys, 'namespace'], folders.namespace)
  // The default folders may be a neighbour's, and even listing them would be an intrusion.
  const own = `plenum-${textOf(writtenAt(text, ['hub']))}`
  const { mount, connections = `${own}/connections`, variables = `${own}/variables` } = folders
  return withBlock(text, ['vault'], { mount, connections, variables, projects: `${own}/projects` })
}

/** @throws {CommandError} if an existing hub keeps its entries somewhere else than Airflow reads them. */
export function requireSameFolders({ vault, teams }: Pick<Hub, 'vault' | 'teams'>, { folders }: InPlace): void {
  if (teams !== undefined) throw notInPlace('team isolation would move the entries to a folder for each team')
  if (folders === undefined) return
  const { mount, connections = vault.connections, variables = vault.variables } = folders
  if (mount === vault.mount && connections === vault.connections && variables === vault.variables) return
  throw notInPlace(
    `Airflow reads ${describeFolders(folders)}, but plenum.yaml uses ${describeFolders(vault)}`,
    "use a separate hub for this Airflow, or set `vault` in plenum.yaml to Airflow's folders if no environment has entries yet",
  )
}
