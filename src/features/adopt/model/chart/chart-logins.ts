/**
 * Adds two things to plenum.yaml: a release's Vault, and the service accounts that the release's pods use to log in.
 * Pure.
 */
import { POD_FILES } from '../../../../airflow/index.ts'
import { isSameJson, type Json } from '../../../../base/sensitive/index.ts'
import { type Release, nextTaskPodAccounts } from '../../../../core/kubernetes/chart.ts'
import { setNameOf, teamAccount } from '../../../../core/kubernetes/chart-values.ts'
import { literalName } from '../../../../sources/read/helm/releases/declaration.ts'
import { nonTeamAccounts, type ReleaseOptions } from '../../../../core/kubernetes/release.ts'
import { admitsAccount, type PlatformLogin, serviceAccountsOf, setValue, writtenAt } from '../../../../hub/index.ts'
import { isMapping } from '../../../../hub/value.ts'
import { insertKeys } from '../../../../hub/edit/yaml-insert.ts'
import { inlineYaml } from '../../../../hub/edit/yaml-edit.ts'

export interface VaultOptions {
  readonly environment: string
  /** Adds this Vault to plenum.yaml as the selected environment. */
  readonly vaultAddress?: string | undefined
  /** The address at which pods reach Vault, if it differs from `vaultAddress`. */
  readonly airflowAddress?: string | undefined
  /** The team isolation mode. Applies only to a new plenum.yaml. */
  readonly teams?: 'apart' | undefined
}

/**
 * Applies the Vault options to the text of plenum.yaml. If `isNew` is true, the file is new, so its unused embedded
 * `dev` environment can be removed.
 * @throws {NotEditable}
 */
export function withVaultOptions(original: string, options: VaultOptions, isNew: boolean): string {
  const { environment, vaultAddress, airflowAddress, teams } = options
  const keys = ['environments', environment, 'vault']
  let text = original
  if (vaultAddress !== undefined && !isMapping(writtenAt(text, keys))) {
    if (writtenAt(text, ['environments']) === undefined)
      text = setValue(text, ['environments', 'dev'], { vault: 'embedded' })
    if (isNew) text = setValue(text, ['environments', 'dev'], undefined)
    text = withBlock(text, keys, { address: vaultAddress })
  }
  if (airflowAddress !== undefined) text = setValue(text, [...keys, 'airflow_address'], airflowAddress)
  return isNew && teams !== undefined ? text.replace(/^hub: .*\n/m, `$&teams: ${teams}\n`) : text
}

export interface Logins {
  readonly environment: string
  readonly release: Release
  readonly namespace: string
  /**
   * The login settings of Airflow's central role, which is used by pods that belong to no team. Undefined if
   * plenum.yaml has no such settings yet.
   */
  readonly central: PlatformLogin | undefined
  /** The teams that have workers. `isOpen` is true if a team has neither auth settings nor credentials yet. */
  readonly teams: readonly { readonly project: string; readonly queue: string; readonly isOpen: boolean }[]
}

const AUDIENCE = 'vault'

/**
 * Adds the release's service accounts to the auth settings in plenum.yaml. Never removes an account that an existing
 * role allows.
 * @throws {NotEditable}
 */
export function withLogins(original: string, { environment, release, namespace, central, teams }: Logins): string {
  const keys = ['environments', environment, 'vault']
  const queues = teams.map(({ queue }) => queue)
  const accounts = [...new Set([...nonTeamAccounts(release, queues), ...nextTaskPodAccounts(release)])]
  if (hasComputedAccount(release)) return original
  const subject = (name: string): string => `system:serviceaccount:${namespace}:${name}`
  const login = (names: readonly string[]): Json => {
    const { kind = 'kubernetes', mount = kind } = central ?? {}
    const audience = central === undefined ? AUDIENCE : central.audience
    const common = {
      ...(mount === kind ? {} : { mount }),
      ...(audience === undefined ? {} : { audience }),
      token_file: `${POD_FILES.folder}/${POD_FILES.token}`,
    }
    return kind === 'jwt'
      ? { jwt: { subject: names.map(subject), ...common } }
      : { kubernetes: { service_accounts: names, namespaces: [namespace], ...common } }
  }
  let text = original
  const lacking = accounts.filter((name) => central !== undefined && !admitsAccount(central, { namespace, name }))
  const add = (key: string, items: readonly string[]): void => {
    const place = [...keys, 'airflow_auth', central?.kind ?? '', key]
    text = setValue(text, place, [...new Set([writtenAt(text, place) ?? [], items].flat())])
  }
  if (central === undefined) text = withBlock(text, [...keys, 'airflow_auth'], login(accounts))
  // The role accepts JWTs from an issuer other than Kubernetes, so service accounts do not apply.
  else if (serviceAccountsOf(central).length === 0) return text
  // Do not add a namespace that differs from the one in plenum.yaml, because it may be a typo. A later check asks the
  // user to correct the mismatch.
  else if (!serviceAccountsOf(central).some(({ name }) => admitsAccount(central, { namespace, name }))) return text
  else if (lacking.length > 0 && central.kind === 'jwt') add('subject', lacking.map(subject))
  else if (lacking.length > 0) add('service_accounts', lacking)
  for (const { project, queue } of teams.filter(({ isOpen }) => isOpen)) {
    const usual = teamAccount(queue, release)
    // A team's service account must not be able to log in as Airflow's central role. If the central role accepts the
    // usual account name, for example through the pattern `airflow-*`, choose another name.
    const isTaken = central !== undefined && admitsAccount(central, { namespace, name: usual })
    text = withBlock(text, [...keys, 'team_auth', project], login([isTaken ? `team-${setNameOf(queue, {})}` : usual]))
  }
  return text
}

/** Such a name is known only after a tool has rendered the values. */
export function hasComputedAccount(release: Release): boolean {
  return nonTeamAccounts(release, []).some((name) => literalName(name, 253) === undefined)
}

/**
 * Replaces wrongly guessed names in the auth settings. They must not stay, because they may belong to somebody else's
 * pods. The teams' accounts keep their names, which the values spell out.
 * @throws {NotEditable}
 */
export function withoutGuess(
  original: string,
  { environment, release, namespace }: Pick<Logins, 'environment' | 'release' | 'namespace'>,
  guess: ReleaseOptions,
): string {
  const keys = ['environments', environment, 'vault']
  let text = original
  const listAt = (login: readonly string[], key: string): Json[] =>
    [writtenAt(text, [...keys, ...login, 'kubernetes', key]) ?? []].flat()
  const set = (login: readonly string[], key: string, items: readonly Json[]): void => {
    text = setValue(text, [...keys, ...login, 'kubernetes', key], [...new Set(items)])
  }
  const teams = Object.keys(writtenAt(text, [...keys, 'team_auth']) ?? {}).map((team) => ['team_auth', team])
  for (const login of [['airflow_auth'], ...teams])
    if (guess.namespace !== undefined && isSameJson(listAt(login, 'namespaces'), [guess.namespace]))
      set(login, 'namespaces', [namespace])
  if (guess.release === undefined || hasComputedAccount(release)) return text
  const [old, now] = [nonTeamAccounts({ ...release, name: guess.release }, []), nonTeamAccounts(release, [])]
  const renamed = listAt(['airflow_auth'], 'service_accounts').map(
    (name) => now[old.findIndex((one) => one === name)] ?? name,
  )
  set(['airflow_auth'], 'service_accounts', renamed)
  return text
}

/** Inserts a mapping in YAML block style, with one line per key. */
export function withBlock(text: string, keys: readonly string[], value: Json): string {
  const branch = (one: Json): Parameters<typeof insertKeys>[1] =>
    new Map(Object.entries(one ?? {}).map(([key, below]) => [key, isMapping(below) ? branch(below) : inline(below)]))
  return insertKeys(text, branch(keys.reduceRight<Json>((below, key) => ({ [key]: below }), value)))
}

function inline(value: Json): string {
  return Array.isArray(value) ? `[${value.map(inlineYaml).join(', ')}]` : inlineYaml(value)
}
